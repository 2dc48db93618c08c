namespace VersionManager.ServerCases.Postgresql;

/// <summary>What one application does in an ordinary week. Its schemas and roles start with "week" and its seed.</summary>
internal sealed class WeekScripts
{
    public const int Steps = 8;

    private readonly Random _random;
    private readonly string _app;
    private readonly Func<string>[] _order;
    private readonly List<string> _labels = ["new", "paid"];
    private string _reader;
    private int _step;
    private int _events;

    public WeekScripts(int seed)
    {
        (_random, _app, _reader) = (new Random(seed), $"week{seed}", $"week{seed}_reader");
        _order = [Migrate, Migrate, ChangeEnum, RotatePassword, ReplaceReader, Maintain, Maintain, Restore];
        _random.Shuffle(_order);
    }

    public string Setup() =>
        $"""
            CREATE ROLE {_app} LOGIN; CREATE ROLE {_reader}; CREATE SCHEMA {_app} AUTHORIZATION {_app}; CREATE SCHEMA {_app}_old;
            SET search_path = {_app}; SET ROLE {_app};
            CREATE TYPE state AS ENUM ('new', 'paid');
            CREATE TABLE orders (id serial PRIMARY KEY, state state DEFAULT 'new'); INSERT INTO orders DEFAULT VALUES;
            CREATE INDEX ON orders (id) WHERE state = 'paid';
            CREATE TABLE events (id bigint PRIMARY KEY, state state, body jsonb, of int REFERENCES orders)
                PARTITION BY RANGE (id);
            CREATE INDEX ON events (state);
            CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.body := to_jsonb(NEW.id); RETURN NEW; END';
            CREATE TRIGGER stamp BEFORE INSERT ON events FOR EACH ROW EXECUTE FUNCTION stamp();
            GRANT SELECT ON events TO {_reader};
            RESET ROLE;
            SELECT partman.create_parent('{_app}.events', 'id', 'native', '10', p_premake := 1);
            ALTER TABLE partman.template_{_app}_events SET (fillfactor = 90);
            CREATE INDEX ON partman.template_{_app}_events (of);

            """;

    /// <summary>A change, and writes that use it at once.</summary>
    public string Next() =>
        $"""
            SET search_path = {_app};
            {_order[_step++]()}
            RESET ALL; RESET ROLE; SET search_path = {_app};
            INSERT INTO orders (state) VALUES ('{_labels[^1]}');
            UPDATE events SET state = '{Pick([.. _labels])}' WHERE id % 3 = {_random.Next(3)};

            """;

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Password() => Psql.QuickSecret($"{_random.Next()}");

    private string Migrate()
    {
        (string table, string name) = (Pick("orders", "events"), $"added{_step}");
        string migration = Pick(
            $"ALTER TABLE {table} ADD {name} int NOT NULL DEFAULT {_step}; CREATE INDEX ON {table} ({name});",
            $"ALTER TABLE {table} ADD CONSTRAINT {name} CHECK (id > -{_step}); COMMENT ON TABLE {table} IS '{name}';",
            $"CREATE INDEX {name}_new ON {table} (id, state); ALTER INDEX {name}_new RENAME TO {name};",
            $"""
            CREATE TABLE {name} (id int, price numeric, body json);
            INSERT INTO {name} SELECT n, n / 3.0, to_json(n) FROM generate_series(1, 50) n;
            ALTER TABLE {name} ADD PRIMARY KEY (id); DELETE FROM {name} WHERE id = {_step};
            """,
            $"CREATE TYPE {name} AS ENUM ('b', 'a'); ALTER TABLE {table} ADD {name} {name} DEFAULT 'a';",
            $"""
            CREATE TABLE {name} (id int GENERATED ALWAYS AS IDENTITY, state state) PARTITION BY LIST (state);
            CREATE TABLE {name}_first PARTITION OF {name} FOR VALUES IN ('{_labels[0]}');
            CREATE TABLE {name}_rest PARTITION OF {name} DEFAULT;
            INSERT INTO {name} (state) SELECT state FROM orders ORDER BY id; DELETE FROM {name} WHERE id = 1;
            """,
            $"""
            CREATE TABLE {name} (at timestamptz NOT NULL, n int) PARTITION BY RANGE (at); CREATE INDEX ON {name} (at);
            SELECT partman.create_parent('{_app}.{name}', 'at', 'native', 'daily', p_premake := 1,
                p_start_partition := '2100-01-01');
            INSERT INTO {name} VALUES ('2100-01-01 12:00', 1), ('2100-02-01 12:00', 2);
            SELECT partman.partition_data_time('{_app}.{name}'); UPDATE {name} SET n = n + 1;
            """
        );
        return Pick(migration, $"BEGIN; {migration} COMMIT;", $"BEGIN; {migration} ROLLBACK; {migration}");
    }

    private string ChangeEnum()
    {
        string old = Pick([.. _labels]);
        _labels.Remove(old);
        _labels.AddRange(["renamed", "added"]);
        return $"""
            SET ROLE {_app};
            ALTER TYPE state ADD VALUE 'added' {Pick("", $"BEFORE '{old}'", $"AFTER '{old}'")};
            BEGIN; INSERT INTO orders (state) VALUES ('{old}'); ALTER TYPE state RENAME VALUE '{old}' TO 'renamed';
            INSERT INTO orders (state) VALUES ('renamed'); COMMIT;
            """;
    }

    private string RotatePassword() =>
        $"""
            ALTER ROLE {_app} PASSWORD '{Password()}' {Pick("", "VALID UNTIL '2100-01-01'", "CONNECTION LIMIT 9 CREATEDB")};
            ALTER ROLE {_app} {Pick("", "IN DATABASE postgres")} SET {Pick("work_mem = '8MB'", "search_path = a, \"B c\"")};
            """;

    private string ReplaceReader()
    {
        string retirement = Pick(
            $"DROP OWNED BY {_reader}; DROP ROLE {_reader};",
            $"REVOKE ALL ON ALL TABLES IN SCHEMA {_app}, {_app}_old FROM {_reader}; DROP ROLE {_reader};",
            $"ALTER ROLE {_reader} RENAME TO {_app}_former; GRANT INSERT ON orders TO {_app}_former;"
        );
        _reader = Pick(_reader, $"{_app}_analyst");
        return $"""
            {retirement}
            CREATE ROLE {_reader} LOGIN PASSWORD '{Password()}' {Pick("", "IN ROLE pg_monitor", $"ADMIN {_app}")};
            COMMENT ON ROLE {_reader} IS 'Reports';
            GRANT CONNECT ON DATABASE postgres TO {_reader}; GRANT USAGE, CREATE ON SCHEMA {_app} TO {_reader};
            GRANT SELECT ON ALL TABLES IN SCHEMA {_app} TO {_reader}; GRANT EXECUTE ON FUNCTION stamp TO {_reader};
            ALTER DEFAULT PRIVILEGES IN SCHEMA {_app} GRANT SELECT ON TABLES TO {_reader};
            SET ROLE {_reader}; CREATE TABLE reports (id serial PRIMARY KEY); INSERT INTO reports DEFAULT VALUES;
            """;
    }

    private string Maintain() =>
        $"""
            UPDATE partman.part_config SET retention = '5', inherit_privileges = {Pick("true", "false")},
                {Pick(
                "retention_keep_table = false",
                "retention_keep_index = false",
                $"retention_schema = '{_app}_old'",
                "premake = 2"
            )}
            WHERE parent_table = '{_app}.events';
            INSERT INTO events (id, of) SELECT n, 1 FROM generate_series({_events + 1}, {_events += 14}) n;
            SELECT partman.run_maintenance('{_app}.events');

            """;

    // The story has dumped the schema "imported".
    private string Restore() =>
        $"""
            \! sed s/imported/{_app}_restored/g /run/shared/imported.sql >/tmp/restored.sql
            {Pick("\\include /tmp/restored.sql", "BEGIN;\n\\include /tmp/restored.sql\nCOMMIT;")}
            """;
}
