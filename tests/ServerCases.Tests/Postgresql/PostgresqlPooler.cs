using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>The recipe's PgBouncer in a server's own guest, and clients that reach it at the node's address.</summary>
public sealed class PostgresqlPooler(Guest guest)
{
    private const int Port = 6432;
    private const string Nonce = "client-nonce";

    /// <summary>Starts PgBouncer. It runs until the guest stops.</summary>
    /// <param name="isRestarted">Whether it is started again when it exits, as by the daemon.</param>
    public Task StartAsync(bool isRestarted = false) =>
        guest
            .Start(
                isRestarted ? ["sh", "-c", "while :; do recipe/pooler-start.sh; done"] : ["recipe/pooler-start.sh"],
                new Dictionary<string, string> { ["POOLER_PORT"] = $"{Port}" }
            )
            .WaitForOutputAsync("process up");

    /// <summary>Logs in to the database shop with psql, and returns the session's user or the error.</summary>
    public async Task<string> LogInAsync(string user, string options = "", string command = "SELECT user") =>
        (
            await guest.TryRunAsync(
                [
                    $"{guest.Release.Environment["POSTGRES_BIN"]}/psql",
                    "-XAtqw",
                    $"--command={command}",
                    $"host={guest.Node.Address} port={Port} dbname=shop user='{user}' {options}",
                ],
                variables: new Dictionary<string, string> { ["PGPASSWORD"] = Psql.Password }
            )
        ).Text.Trim();

    /// <summary>Whether a SCRAM login gets a session. Unlike libpq, this client also tries an empty password.</summary>
    public async Task<bool> AdmitsAsync(string user, string password)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using Socket socket = guest.Network.Namespace.Inside(() =>
            new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        );
        await socket.ConnectAsync(IPAddress.Parse(guest.Node.Address), Port, cancellation);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Message("", $"\0\u0003\0\0user\0{user}\0database\0postgres\0\0"), cancellation);
        while (true)
        {
            byte[] header = new byte[5];
            await stream.ReadExactlyAsync(header, cancellation);
            byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4];
            await stream.ReadExactlyAsync(body, cancellation);
            switch ((char)header[0])
            {
                case 'E':
                    return false;
                case 'Z':
                    return true;
                case 'R' when Respond(body, password) is string response:
                    await stream.WriteAsync(Message("p", response), cancellation);
                    break;
            }
        }
    }

    private static byte[] Message(string type, string text)
    {
        byte[] body = Encoding.UTF8.GetBytes(text);
        byte[] length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, body.Length + 4);
        return [.. Encoding.ASCII.GetBytes(type), .. length, .. body];
    }

    private static string? Respond(byte[] request, string password)
    {
        const int Accepted = 0,
            SaslStart = 10,
            SaslContinue = 11,
            SaslFinal = 12;
        const string First = $"n,,n=,r={Nonce}";
        return BinaryPrimitives.ReadInt32BigEndian(request) switch
        {
            Accepted or SaslFinal => null,
            SaslStart => $"SCRAM-SHA-256\0\0\0\0{(char)First.Length}{First}",
            SaslContinue => Prove(Encoding.UTF8.GetString(request.AsSpan(4)), password),
            int method => throw new InvalidDataException($"PgBouncer asks for the authentication method {method}."),
        };
    }

    // The client's final message of RFC 5802.
    private static string Prove(string challenge, string password)
    {
        Dictionary<char, string> fields = challenge.Split(',').ToDictionary(field => field[0], field => field[2..]);
        int iterations = int.Parse(fields['i'], provider: null);
        byte[] salt = Convert.FromBase64String(fields['s']);
        byte[] key = HMACSHA256.HashData(
            Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, HashAlgorithmName.SHA256, 32),
            "Client Key"u8
        );
        string final = $"c=biws,r={fields['r']}";
        byte[] signature = HMACSHA256.HashData(SHA256.HashData(key), Encoding.UTF8.GetBytes($"n=,r={Nonce},{challenge},{final}"));
        return $"{final},p={Convert.ToBase64String([.. key.Zip(signature, (left, right) => (byte)(left ^ right))])}";
    }
}
