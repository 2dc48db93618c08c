namespace VersionManager.ServerCases.Mysql;

/// <summary>What happens to the servers on one day of a week.</summary>
public enum Incident
{
    FullDisk,
    FrozenFollower,
    BusyFollower,
    Restart,
    Crash,
    Rebuild,
    Dump,
}

/// <summary>What one application does in the week after a switch. Its schema and its account have the same name.</summary>
public sealed class OrdinaryWeek
{
    public const int Days = 7;

    private readonly Random _random;
    private readonly Chore[] _chores = Enum.GetValues<Chore>();
    private readonly Incident[] _incidents = Enum.GetValues<Incident>();

    public OrdinaryWeek(int seed)
    {
        (Name, _random) = ($"week{seed}", new(seed));
        _random.Shuffle(_chores);
        new Random(~seed).Shuffle(_incidents);
    }

    private enum Chore
    {
        Migration,
        Password,
        Role,
        Partitions,
        EnumValue,
        Programs,
        Restore,
    }

    public string Name { get; }

    public string Password { get; private set; } = "first";

    public string Setup =>
        $"""
            CREATE SCHEMA {Name}; USE {Name};
            CREATE USER {Name}@localhost IDENTIFIED BY 'first'; GRANT SELECT, UPDATE, TRIGGER ON {Name}.* TO {Name}@localhost;
            CREATE TABLE orders (id int AUTO_INCREMENT KEY, n int CHECK (n >= 0), state enum('new', 'paid'), note varchar(20));
            CREATE TABLE visits (id int KEY) PARTITION BY RANGE (id)
                (PARTITION p0 VALUES LESS THAN (20), PARTITION rest VALUES LESS THAN MAXVALUE);
            CREATE DEFINER = {Name}@localhost PROCEDURE total() SELECT SUM(n) FROM orders;
            GRANT EXECUTE ON PROCEDURE total TO {Name}@localhost;

            """;

    public string Read => $"SELECT * FROM {Name}.orders ORDER BY id; SELECT * FROM {Name}.visits ORDER BY id;\n";

    public Incident IncidentOn(int day) => _incidents[day];

    /// <summary>Whether the day begins with restoring a dump of the schema.</summary>
    public bool Restores(int day) => _chores[day] == Chore.Restore;

    public string Play(int day) =>
        $"""
            USE {Name}; INSERT orders (n, state, note) VALUES ({_random.Next(99)}, 'new', 'é{day}');
            {Statements(_chores[day])};
            INSERT visits VALUES ({10 * day + _random.Next(10)}); UPDATE orders SET n = n + 1 WHERE id > {_random.Next(Days)};

            """;

    private string Statements(Chore chore) =>
        chore switch
        {
            Chore.Migration => Any(
                "ALTER TABLE orders ADD price decimal(8, 2) NOT NULL DEFAULT 1.5 AFTER id, ADD KEY (price)",
                "ALTER TABLE orders MODIFY note text COMMENT 'longer', ADD doubled int AS (n * 2)",
                "CREATE TABLE items (id int KEY, j json, FOREIGN KEY (id) REFERENCES orders (id)); INSERT items VALUES (1, '1')",
                "CREATE TABLE old SELECT id, note FROM orders; RENAME TABLE old TO archive; ALTER TABLE archive DROP note",
                "ALTER TABLE orders CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci"
            ),
            Chore.Password => RotatePassword(),
            Chore.Role => $"CREATE ROLE {Name}r; GRANT {Any("SELECT ON *", "UPDATE (n) ON orders", "ALL ON visits")} TO {Name}r;"
                + $"GRANT {Name}r TO {Name}@localhost; SET DEFAULT ROLE {Name}r /*!80000 TO */ /*M! FOR */ {Name}@localhost",
            Chore.Partitions => "ALTER TABLE visits REORGANIZE PARTITION rest INTO "
                + $"(PARTITION p1 VALUES LESS THAN ({_random.Next(21, 70)}), PARTITION rest VALUES LESS THAN MAXVALUE);"
                + $"ALTER TABLE visits {Any("DROP", "TRUNCATE", "REBUILD")} PARTITION p0",
            Chore.EnumValue => $"ALTER TABLE orders MODIFY state enum({Any("'new', 'paid', 'sent'", "'sent', 'new', 'paid'")});"
                + "UPDATE orders SET state = 'sent' WHERE id = 1",
            Chore.Programs => $"CREATE DEFINER = {Name}@localhost "
                + Any(
                    "VIEW unpaid AS SELECT id, n FROM orders WHERE state <> 'paid'",
                    "FUNCTION Twice(n int) RETURNS int DETERMINISTIC RETURN 2 * n",
                    "TRIGGER mark BEFORE UPDATE ON orders FOR EACH ROW SET NEW.note = 'changed'",
                    "EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM visits"
                ),
            // The dump drops the procedure, and with it the grant.
            _ => $"GRANT EXECUTE ON PROCEDURE total TO {Name}@localhost",
        };

    private string RotatePassword()
    {
        Password = $"p{_random.Next()}";
        return Any(
            $"ALTER USER {Name}@localhost IDENTIFIED BY '{Password}'",
            $"SET PASSWORD FOR {Name}@localhost = /*M! PASSWORD( */ '{Password}' /*M! ) */"
        );
    }

    private string Any(params string[] choices) => choices[_random.Next(choices.Length)];
}
