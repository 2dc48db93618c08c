using System.Collections.Concurrent;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Peers;

/// <summary>Finds the members of a cluster by asking every known node, and the members that those name.</summary>
internal sealed class MemberSurvey(OwnAddress self, VersionTable versions, RecordExchange exchange, IDataPath path)
{
    // Nodes that said that they do not have the application. Any other node that does not respond may be a member.
    private readonly ConcurrentDictionary<(string Application, string Address), bool> _outsiders = new();

    /// <summary>Returns the response of each node that is, or may be, a member. This node is one of them.</summary>
    public async Task<IReadOnlyList<PeerResponse>> RunAsync(
        string application,
        IReadOnlyList<string> hints,
        CancellationToken cancellation
    )
    {
        long epoch = Record().Epoch;
        var responses = new ConcurrentDictionary<string, PeerResponse>();
        while (Candidates().Except([self.Value, .. responses.Keys]).ToArray() is { Length: > 0 } unasked)
            await Task.WhenAll(unasked.Select(AskAsync));
        Confirm();
        return
        [
            new PeerResponse(self.Value, exchange.Own(application)),
            .. responses.Values.Where(MayBeMember).OrderBy(response => response.Address, StringComparer.Ordinal),
        ];

        TrafficRecord Record() => versions.View.TrafficOf(application);

        IEnumerable<string> Candidates() =>
            [
                .. hints,
                .. Record().Cluster.Members,
                .. Record().Cluster.Excluded,
                .. path.Peers()
                    .Where(peer => peer.State is PeerState.Node or PeerState.Down)
                    .Select(peer => peer.Address.ToString()),
            ];

        bool MayBeMember(PeerResponse response) =>
            !_outsiders.GetValueOrDefault((application, response.Address)) || Record().Cluster.Members.Contains(response.Address);

        async Task AskAsync(string address)
        {
            PeerResponse response = responses[address] = await exchange.AskAsync(application, address, cancellation);
            if (response.Traffic is { } peer)
                _outsiders[(application, address)] = !peer.IsMember;
            // Once the members are known, clients need not wait for the timeouts of those that are down.
            if (Record() is { Active: not null, Cluster.Members.Count: > 1 })
                Confirm();
        }

        void Confirm() =>
            versions.Apply(
                application,
                new TrafficEvent.Polled(
                    self.Value,
                    epoch,
                    responses
                        .Values.Where(response => response.Traffic is not null)
                        .ToDictionary(response => response.Address, response => response.Traffic!)
                )
            );
    }
}
