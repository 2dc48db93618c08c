namespace VersionManager.Fleet.Publishing;

/// <summary>Warns of files that running versions lose when they are replaced or restarted.</summary>
internal static class StorageWarning
{
    /// <summary>Writes each warning once, with its nodes. A node that cannot be asked is skipped.</summary>
    public static async Task WriteAsync(FleetWork work, IEnumerable<NodeReference> nodes, string application)
    {
        // This request makes the node look now. Its list of versions has only the result of the last periodic check.
        var survey = await work.AskAsync(nodes, (node, timeout) => node.Client.GetAppHealthAsync(application, false, timeout))
            .ConfigureAwait(false);
        IEnumerable<IGrouping<string, string>> warnings =
            from response in survey.Responses
            from health in response.Value
            where health.Warning is not null
            group response.Node.Name by $"{application} {health.Version}: {health.Warning}";
        foreach (IGrouping<string, string> names in warnings)
            work.Output.WriteWarning($"{NodeNames.Of(names)}: {names.Key}");
    }
}
