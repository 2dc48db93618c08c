namespace VersionManager.GatewayService.Voting;

/// <summary>Registers voting.</summary>
internal static class VotingServiceCollectionExtensions
{
    public static IServiceCollection AddVoting(this IServiceCollection services) =>
        services.AddSingleton<BallotCollector>().AddSingleton<VoteTally>().AddSingleton<DissentJudge>().AddSingleton<Voter>();
}
