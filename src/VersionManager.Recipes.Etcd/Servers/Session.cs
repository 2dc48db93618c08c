using Etcdserverpb;
using Grpc.Core;
using Grpc.Net.Client;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>etcd has denied a call, and the recipe cannot log in.</summary>
internal sealed class LoginException(string message) : HookException(message);

/// <summary>
/// gRPC calls to one member. Which calls need a login depends on etcd's version, and a login is slow, so it logs in as root
/// only when a call is denied.
/// </summary>
internal sealed class Session(Port port, string? password) : IDisposable
{
    public static readonly Rule NoRootPassword = Rule.Refusal(
        "Authentication is enabled.",
        $"Set the secret ETCD_ROOT_PASSWORD with {FrontEnd.Current.SetOption} on every node."
    );
    public static readonly Rule LoginFails = Rule.Refusal("Cannot log in with ETCD_ROOT_PASSWORD: {error}.");

    private static readonly string[] Denials =
    [
        "user name is empty",
        "permission denied",
        "invalid auth token",
        "revision of auth store is old",
        "user name not found",
        "user not found",
    ];

    private const int BoundedBytes = 4 << 20;

    private readonly Dictionary<bool, GrpcChannel> _channels = [];
    private string? _token;

    /// <summary>A bounded call gets the status ResourceExhausted in place of a response of more than 4 MiB.</summary>
    public T Call<T>(Func<GrpcChannel, CallOptions, T> call, int seconds = Port.TimeoutSeconds, bool isBounded = false)
    {
        try
        {
            try
            {
                return Send(call, seconds, isBounded);
            }
            catch (RpcException error) when (Denials.Any(error.Status.Detail.Contains))
            {
                _token = null;
                _token = LogIn();
                return Send(call, seconds, isBounded);
            }
        }
        catch (RpcException error)
        {
            // After a restore, a request with an old token would hang.
            _token = null;
            throw error.StatusCode == StatusCode.DeadlineExceeded ? port.Explain(new OperationCanceledException())
            : error.Status.DebugException is { } cause ? port.Explain(cause)
            : new HookException($"{port.Url}: {error.Status.Detail}.");
        }
    }

    /// <summary>A certificate can be a login, so a call that succeeds does not tell.</summary>
    public bool HasAuthentication() =>
        Call(
            (channel, call) =>
            {
                try
                {
                    return new Auth.AuthClient(channel).Authenticate(new(), call) is not null;
                }
                catch (RpcException error) when (error.StatusCode is StatusCode.InvalidArgument or StatusCode.FailedPrecondition)
                {
                    return !error.Status.Detail.Contains("authentication is not enabled");
                }
            }
        );

    public void Dispose()
    {
        foreach (GrpcChannel channel in _channels.Values)
            channel.Dispose();
    }

    private T Send<T>(Func<GrpcChannel, CallOptions, T> call, int seconds, bool isBounded = false)
    {
        if (!_channels.TryGetValue(isBounded, out GrpcChannel? channel))
        {
            // Given a client instead of a handler, gRPC does not reconnect in the background.
            GrpcChannelOptions options = new()
            {
                HttpClient = port.Client,
                MaxReceiveMessageSize = isBounded ? BoundedBytes : null,
            };
            _channels[isBounded] = channel = GrpcChannel.ForAddress(port.Url, options);
        }
        return call(channel, new(_token is null ? null : new() { { "token", _token } }, DateTime.UtcNow.AddSeconds(seconds)));
    }

    private string LogIn()
    {
        if (password is null)
            throw new LoginException($"{NoRootPassword.Of()}");
        try
        {
            var request = new AuthenticateRequest { Name = "root", Password = password };
            return Send((channel, call) => new Auth.AuthClient(channel).Authenticate(request, call), seconds: 10).Token;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.InvalidArgument or StatusCode.Unknown)
        {
            throw new LoginException($"{LoginFails.Of(error.Status.Detail)}");
        }
    }
}
