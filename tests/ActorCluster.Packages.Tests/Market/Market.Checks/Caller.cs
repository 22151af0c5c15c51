using ActorCluster.Calls;
using ActorCluster.Tables.Typed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Proto.Cluster;

namespace Market.Checks;

/// <summary>The process that runs a check: a node or the client.</summary>
public sealed record Caller(
    string Name, IServiceProvider Services, KeyOperations Kv, TableClient Tables,
    DeadLetterClient DeadLetters, GrainRepairClient Repair, Cluster Cluster)
{
    public const string Client = "client";

    /// <summary>Gets the URL of a node's web server. That is this node, or the first one for the client.</summary>
    public string Node => Setting(Name == Client ? "Web:n1" : $"Web:{Name}");

    public string Setting(string name) => Services.GetRequiredService<IConfiguration>().GetRequiredSection($"Market:{name}").Value!;
}
