using ActorCluster.Calls;
using ActorCluster.Tables.Typed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Proto.Cluster;

namespace Market.Checks;

/// <summary>The process that runs a check: a node or the client.</summary>
public sealed record Caller(
    string Name, IServiceProvider Services, KeyOperations Kv, TableClient Tables,
    DeadLetterClient DeadLetters, GrainRepairClient Repair, GrainTransferClient Transfer, Cluster Cluster)
{
    public const string Client = "client";

    /// <summary>Gets the URL of a node's web server. That is this node, or the first one for the client.</summary>
    public string Node => Setting(Name == Client ? "Web:n1" : $"Web:{Name}");

    public string[] Seeds => Configuration[Name == Client ? "Seeds" : "ActorCluster:Seeds"]!.Split(',');

    IConfiguration Configuration => Services.GetRequiredService<IConfiguration>();

    public string Setting(string name) => Configuration.GetRequiredSection($"Market:{name}").Value!;
}
