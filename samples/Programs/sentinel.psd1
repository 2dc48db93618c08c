# Carries only database 0, and can lose writes made during an upgrade. See README.md.
@{
    Start       = 'start.sh'
    Port        = 'tcp/6379', 'tcp/26379'
    State       = '/var/lib/redis-main'
    MigrateHook = './migrate.sh'
}
