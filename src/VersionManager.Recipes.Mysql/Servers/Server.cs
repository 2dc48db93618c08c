using System.Diagnostics;
using MySqlConnector;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>One version's server on this node, reached with the recipe's own account.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Address">An IP address, or the path of a socket.</param>
/// <param name="Port">Its TCP port.</param>
/// <param name="Password">That of <see cref="Account"/>.</param>
internal sealed record Server(string Name, string Address, uint Port, string Password)
{
    public const string Account = "vmproxy";
    public const string Loopback = "127.0.0.1";

    /// <summary>A server that takes longer for a login counts as frozen.</summary>
    public const int FrozenSeconds = 4;

    /// <summary>For the socket, the guest itself and the other version.</summary>
    public static readonly string[] Accounts = [$"{Account}@localhost", $"{Account}@'127.0.0.1'", $"{Account}@'169.254.77.1'"];

    /// <summary>Whether connections stay open in this process, so that the pause has no handshakes.</summary>
    public bool IsPooled { get; init; }

    /// <summary>The limit of the login and of each statement. By default, statements have none.</summary>
    public int? TimeoutSeconds { get; init; }

    /// <summary>Whether a login times out. That at a server which is down fails at once.</summary>
    public bool IsFrozen()
    {
        long start = Stopwatch.GetTimestamp();
        return (this with { TimeoutSeconds = FrozenSeconds, IsPooled = false }).TryLogIn() is not null
            && Stopwatch.GetElapsedTime(start).TotalSeconds > FrozenSeconds - 1;
    }

    /// <summary>Whether the account or its privileges are gone, or it or its host is blocked.</summary>
    /// <remarks>MySQL picks a random plugin for an unknown account, and reports error 1524 if that is not loaded.</remarks>
    public static bool IsDenial(HookException? error) =>
        error?.InnerException is MySqlException { Number: 1045 or 1129 or 1130 or 1227 or 1524 or 1698 or 3118 or 4151 };

    /// <summary>Returns the error, or null.</summary>
    public HookException? TryLogIn()
    {
        try
        {
            Open().Dispose();
            return null;
        }
        catch (HookException error)
        {
            return error;
        }
    }

    /// <summary>The session writes no binary log, and does not depend on the server's defaults.</summary>
    public Session Open()
    {
        // The connection stays on this node. TLS would make each hook load all of the system's certificate authorities.
        try
        {
            return Connect(MySqlSslMode.None);
        }
        catch (HookException error) when (error.InnerException is MySqlException { SqlState: not null })
        {
            // The server has require_secure_transport, or no RSA key.
            return Connect(MySqlSslMode.Preferred);
        }
    }

    private Session Connect(MySqlSslMode tls)
    {
        bool isSocket = Address.StartsWith('/');
        var session = new Session(
            Name,
            new()
            {
                Server = Address,
                Port = Port,
                ConnectionProtocol = isSocket ? MySqlConnectionProtocol.UnixSocket : MySqlConnectionProtocol.Sockets,
                SslMode = tls,
                ConnectionTimeout = (uint)(TimeoutSeconds ?? 60),
                AllowPublicKeyRetrieval = true,
                UserID = Account,
                Password = Password,
                Pooling = IsPooled,
                DefaultCommandTimeout = (uint)(TimeoutSeconds ?? 0),
                // Cancelling a statement would need another login.
                CancellationTimeout = -1,
            }
        );
        session.Execute(
            $"""
            SET @vmproxy = 1, autocommit = 1, sql_log_bin = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES',
                sql_select_limit = 18446744073709551615, sql_big_selects = 1, sql_safe_updates = 0, foreign_key_checks = 0,
                lock_wait_timeout = 30, wait_timeout = 31536000, net_write_timeout = 86400, time_zone = '+00:00',
                innodb_strict_mode = 0, {session.Dialect.SessionSettings}
            """
        );
        return session;
    }
}
