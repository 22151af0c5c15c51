using ActorCluster.Grains.Hosting;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Describes the impaired application nodes for an operator.</summary>
static class ImpairedHosts
{
    const int MostNamed = 3;

    /// <summary>Returns null if all nodes are fit, starting or recovering.</summary>
    public static string? Describe(ApplicationCatalog catalog)
    {
        var impaired = (
            from node in catalog.Nodes.Values.OrderBy(node => node.Member.Name, StringComparer.Ordinal)
            where node.NeedsOperator
            let effect = node.IsAvoided ? "" : ", but keeps its work"
            select $"the application node {node.Member.Name} is impaired{effect}: {node.Impairment}").ToList();
        if (impaired.Count == 0) return null;
        return string.Join("; ", impaired.Take(MostNamed)) + (impaired.Count > MostNamed ? $"; so are {impaired.Count - MostNamed} more" : "");
    }
}
