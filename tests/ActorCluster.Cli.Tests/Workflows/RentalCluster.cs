using ActorCluster.Grains;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>A cluster whose workflows have queries, updates, limits and failures that a retry repairs.</summary>
public sealed class RentalCluster : WorkflowCluster
{
    protected override string[] Names => ["refund", "rental", "voucher", "wash"];

    protected override void AddWorkflows(GrainKinds kinds) => RentalWorkflow.AddTo(kinds);
}
