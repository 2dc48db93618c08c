import com.zaxxer.hikari.HikariDataSource;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

// HikariCP. Pools.ps1 describes the arguments and the output.
class Pool {
    public static void main(String[] arguments) throws Exception {
        var variables = System.getenv();
        try (var pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:postgresql://" + variables.get("PGHOST") + ":" + variables.get("PGPORT") + "/shop");
            pool.setUsername(variables.get("PGUSER"));
            pool.setPassword(variables.get("PGPASSWORD"));
            var next = new AtomicInteger();
            var threads = Executors.newScheduledThreadPool(3);
            Runnable writer = () -> write(pool, arguments[0], next.getAndIncrement());
            for (int i = 0; i < 3; i++)
                threads.scheduleWithFixedDelay(writer, 0, 40, TimeUnit.MILLISECONDS);
            System.in.readAllBytes();
            threads.shutdown();
            threads.awaitTermination(1, TimeUnit.MINUTES);
        }
    }

    static void write(HikariDataSource pool, String name, int value) {
        try (var connection = pool.getConnection();
                var insert = connection.prepareStatement("INSERT INTO lists (key, value) VALUES (?, ?)")) {
            insert.setString(1, name);
            insert.setInt(2, value);
            insert.executeUpdate();
            System.out.println(value);
        } catch (Exception error) {
            System.out.println("error " + String.valueOf(error.getMessage()).replace('\n', ' '));
        }
    }
}
