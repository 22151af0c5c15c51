using System.Text;
using System.Text.Json;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

public interface IFuse : IGrain
{
    [ReadOnly]
    Task Blow();

    [Transaction, ReadOnly]
    Task BlowAtomically();

    [ReadOnly]
    Task BlowAnother();

    [ReadOnly]
    IAsyncEnumerable<int> Burn();

    /// <summary>Returns what a grain's own requests show of the failed workflow.</summary>
    [ReadOnly]
    Task<string> Relay();
}

/// <summary>A reader sees that something has failed, and with which class of exception, but no stack trace and no message of a workflow.</summary>
public sealed class HiddenErrorTests(HiddenErrorTests.Failures failures) : IClassFixture<HiddenErrorTests.Failures>
{
    const string Kind = "workflow-leaking";
    const string Secret = "Password=sesame";

    [Theory]
    [InlineData("GET /v1/workflows/leaking/failed")]
    [InlineData("GET /v1/workflows/leaking/failed/history")]
    [InlineData("GET /v1/workflows/leaking/failed/inspection")]
    [InlineData("GET /v1/workflows/leaking/retrying/inspection")]
    [InlineData("GET /v1/workflows/leaking?status=Failed")]
    [InlineData("POST /v1/grains/workflow-leaking/failed/DescribeWorkflow")]
    [InlineData("POST /v1/grains/fuse/a/Relay")]
    [InlineData($"GET /v1/kinds/{Kind}/grains?state=true&prefix=failed")]
    [InlineData($"GET /v1/kinds/{Kind}/grains/failed")]
    [InlineData($"GET /v1/kinds/{Kind}/grains/failed/state")]
    public async Task The_HTTP_API_hides_the_errors_of_a_workflow_only_from_a_reader(string request)
    {
        var (status, body) = await failures.CallAsync(AccessRole.Reader, request);
        Assert.Equal(200, status);
        Assert.DoesNotContain(Secret, body, StringComparison.Ordinal);
        await failures.CallAsync(AccessRole.Writer, request).ReturnsAsync(200, Secret);
    }

    [Theory]
    [InlineData(AccessRole.Reader, false)]
    [InlineData(AccessRole.Writer, true)]
    public async Task A_client_sees_the_errors_of_a_workflow_unless_it_is_a_reader(AccessRole role, bool sees)
    {
        await using var client = await failures.ConnectAsync(role);
        var failed = await Assert.ThrowsAsync<WorkflowResultException>(() => client.Workflow<Leaking>("failed").GetResultAsync());
        var (stored, inspected) = (await client.Repair.InspectAsync(Kind, "failed"), await client.Repair.InspectAsync(Kind, "brief"));
        var listed = await client.ListGrains(Kind).WithPrefix("brief").WithState().SingleAsync();
        string[] texts =
        [
            failed.Message, failed.Error!.Detail, (await client.Workflow("leaking", "retrying").GetHistoryAsync()).ToJson(),
            (await client.FindWorkflows("leaking", new() { Status = WorkflowStatus.Failed }).FirstAsync()).Reason!,
            Encoding.Latin1.GetString(stored.State.Span), JournalIn(inspected.StateJson), JournalIn(listed.StateJson!),
        ];

        Assert.All(texts, text => Assert.Equal(sees, text.Contains(Secret, StringComparison.Ordinal)));
        Assert.True(failed.Error.Is<InvalidOperationException>());
        Assert.Equal(Secret, (await client.Workflow("leaking", "brief").GetInfoAsync()).Reason);

        // A condition must not reveal the text either.
        const string Filter = "status = Failed and reason = 'The text is hidden from a token with the role reader.'";
        Assert.Equal(sees ? 0 : 1, await client.ListGrains(Kind).Where(Filter).CountAsync());

        static string JournalIn(string state) => Encoding.Latin1.GetString(JsonElement.Parse(state).GetProperty("shortJournal").GetBytesFromBase64());
    }

    [Theory]
    [InlineData(AccessRole.Reader, false)]
    [InlineData(AccessRole.Writer, true)]
    public async Task A_client_gets_stack_traces_unless_it_is_a_reader(AccessRole role, bool sees)
    {
        await using var client = await failures.ConnectAsync(role);
        var fuse = client.Fuse("a");
        Func<Task>[] calls =
        [
            fuse.Blow, fuse.BlowAtomically, fuse.BlowAnother, client.Fuse("broken").Blow, () => fuse.Burn().CountAsync().AsTask(),
            () => client.RunTransactionAsync(fuse.Blow), () => client.RunTransactionAsync(() => Record.ExceptionAsync(fuse.Blow)),
        ];
        foreach (var call in calls)
        {
            var failure = (await Assert.ThrowsAnyAsync<RequestFailedException>(call)).ToString();
            Assert.Contains("blown", failure, StringComparison.Ordinal);
            Assert.True(sees == failure.Contains(nameof(FuseGrain), StringComparison.Ordinal), $"{Array.IndexOf(calls, call)}: {failure}");
        }
    }

    /// <summary>Its step fails as often as its input says, or it only waits if that is 0.</summary>
    [Workflow("leaking")]
    public sealed class Leaking : Workflow<int, int>
    {
        public override async Task<int> RunAsync(WorkflowContext flow, int input)
        {
            if (input == 0) await flow.Delay(TimeSpan.FromDays(1));
            var hour = TimeSpan.FromHours(1);
            return await flow.Step("charge", Charge, new StepOptions { MaxAttempts = input, RetryDelay = hour, MaxRetryDelay = hour });
        }

        static Task<int> Charge(StepContext step) => throw new InvalidOperationException(Secret, new IOException(Secret));
    }

    public sealed class FuseGrain : Grain<Typed.ReadOnlyTransactionTests.Counted>, IFuse
    {
        public Task Blow() => throw new InvalidOperationException("blown");

        public Task BlowAtomically() => Blow();

        public Task BlowAnother() => Grains.Fuse("other").Blow();

        public async IAsyncEnumerable<int> Burn()
        {
            yield return 1;
            await Blow();
        }

        public async Task<string> Relay() => (await Grains.Workflow("leaking", "failed").GetInfoAsync()).Reason
            + (await Grains.FindWorkflows("leaking", new() { Status = WorkflowStatus.Failed }).FirstAsync()).Reason;

        protected override Task OnActivateAsync(CancellationToken ct) => Identity == "broken" ? Blow() : Task.CompletedTask;
    }

    public sealed class Failures() : WorkflowApi(kinds => kinds.Add<FuseGrain>("fuse"), () => new Leaking())
    {
        protected override async Task PrepareAsync()
        {
            await base.PrepareAsync();
            var (failed, retrying, brief) = (Of("failed"), Of("retrying"), Of("brief"));
            await failed.StartAsync(1);
            await retrying.StartAsync(2);

            // Its journal is short enough to be a part of its state.
            await brief.StartAsync(0);
            await brief.TerminateAsync(Secret);
            await Assert.ThrowsAsync<WorkflowResultException>(() => failed.GetResultAsync());
            await UntilAsync(() => retrying.GetHistoryAsync(), history => history.ToJson().Contains(Secret, StringComparison.Ordinal));

            IWorkflowHandle<Leaking> Of(string id) => Grains.Workflow<Leaking>(id);
        }
    }
}
