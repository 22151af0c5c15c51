using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>The HTTP status of a rejection depends on its cause, and not on its message.</summary>
public sealed class RefusalStatusTests
{
    [Fact]
    public async Task A_rejection_without_a_cause_is_forbidden_whatever_it_says()
    {
        var filter = new Rejecting();
        await using var node = await WorkflowApi.StartAsync(kinds => kinds.AddFilter(filter));
        foreach (var reason in new[] { "invalid tenant", "invalid input: no tenant", "workflow nesting/a belongs to another tenant" })
        {
            filter.Rejection = new GrainRefusedException(reason);
            await node.CallAsync(AccessRole.Writer, "POST /v1/workflows/nesting/a/start", "0").ReturnsAsync(403, reason);
        }
    }

    [Fact]
    public async Task A_cause_selects_the_status_and_a_client_still_gets_Refused()
    {
        var filter = new Rejecting();
        await using var node = await WorkflowApi.StartAsync(kinds => kinds.AddFilter(filter));
        await using var client = await node.ConnectAsync(AccessRole.Writer);
        foreach (var (cause, status) in new[] { (ErrorCode.InvalidArgument, 400), (ErrorCode.NotFound, 404), (ErrorCode.Conflict, 409) })
        {
            filter.Rejection = new GrainRefusedException("no") { Cause = cause };
            await node.CallAsync(AccessRole.Writer, "POST /v1/workflows/nesting/a/start", "0").ReturnsAsync(status);
            var error = await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Workflow("nesting", "a").CancelAsync());
            Assert.Equal((ErrorCode.Refused, cause), (error.Error, error.Cause));
        }
    }

    sealed class Rejecting : IIncomingGrainFilter
    {
        public GrainRefusedException? Rejection { get; set; }

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => Rejection is null ? next() : throw Rejection;
    }
}
