namespace ActorCluster.Generator.Tests;

/// <summary>A cancellation also ends a race, and an operation with <c>CancellationToken.None</c> would then run in the wrong branch.</summary>
public sealed class CanceledRaceTests
{
    const string None = "CancellationToken.None";
    const string Race = "await Task.WhenAny(wait, timer);";
    const string Pay = "await flow.Step(\"pay\", _ => cards.Pay(), cancellation: CancellationToken.None);";

    [Theory]
    [InlineData($"{Race} if (wait.IsCompleted) {Pay}")]
    [InlineData($"{Race} if (timer.IsCompleted) return 0; {Pay}")]
    [InlineData($"{Race} if (wait.IsCompletedSuccessfully) return 0; {Pay}")]
    [InlineData($"{Race} if (wait.IsCompleted) await wait; else {Pay}")]
    [InlineData($"{Race} switch (wait.IsCompleted) {{ case true: await wait; break; default: {Pay} break; }}")]
    [InlineData($"if (await Task.WhenAny(wait, timer) == wait) await wait; else {Pay}")]
    [InlineData($"var race = Task.WhenAny(wait, timer); await race; if (wait.IsCompleted) {Pay}")]
    [InlineData($"while (flag) {{ if (wait.IsCompleted) {Pay} {Race} }}")]
    [InlineData($"try {{ {Race} }} finally {{ flag = false; }} if (wait.IsCompleted) {Pay}")]
    [InlineData($"var tasks = new List<Task> {{ wait, timer }}; await wait; await Task.WhenAny(tasks); if (timer.IsCompleted) {Pay}")]
    [InlineData($"await wait; if (await IsApproved(flow)) {Pay}")]
    [InlineData($"{Race} if (wait.IsCompleted) await Protected(flow);")]
    [InlineData($"{Race} if (wait.IsCompleted) await With(flow, CancellationToken.None);")]
    [InlineData($"{Race} if (wait.IsCompleted) await flow.Call(\"pay\", _ => cards.Pay(), default(CancellationToken));")]
    [InlineData($"{Race} if (wait.IsCompleted) await flow.Child<Order>().RunAsync(true, CancellationToken.None);")]
    public Task A_protected_operation_after_an_unchecked_race_is_reported(string body) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body), "ACTOR059", "Await the winner first");

    [Theory]
    [InlineData($"await {Race} if (wait.IsCompleted) {Pay}")]
    [InlineData($"var winner = {Race} await winner; if (wait.IsCompleted) {Pay}")]
    [InlineData($"{Race} if (wait.IsCompleted) {{ await wait; {Pay} }}")]
    [InlineData($"{Race} if (wait.IsCompletedSuccessfully) {Pay}")]
    [InlineData($"{Race} if (!wait.IsCompletedSuccessfully) return 0; {Pay}")]
    [InlineData($"{Race} if (wait.IsCanceled) {Pay}")]
    [InlineData($"{Race} flow.CancellationToken.ThrowIfCancellationRequested(); {Pay}")]
    [InlineData($"{Race} await With(flow, null); {Pay}")]
    [InlineData($"{Race} if (wait.IsCompleted) await flow.Step(\"pay\", _ => cards.Pay());")]
    [InlineData($"try {{ {Race} }} finally {{ {Pay} }}")]
    [InlineData($"{Pay} {Race}")]
    [InlineData($"await Task.WhenAny(wait); {Pay}")]
    [InlineData($"await wait; var undo = With(flow, {None}); await Task.WhenAny(undo, flow.Delay(TimeSpan.Zero, {None})); {Pay}")]
    public async Task Code_that_notices_the_cancellation_or_is_skipped_is_not_reported(string body) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith(body)));

    static string WorkflowWith(string body) => $$"""
        using System.Threading;
        using ActorCluster.Workflows;
        interface ICards { Task Pay(); }
        [Workflow("order")]
        class Order(ICards cards) : Workflow<bool, int>
        {
            Task Protected(WorkflowContext flow) => flow.Step("pay", _ => cards.Pay(), cancellation: CancellationToken.None);
            Task With(WorkflowContext flow, CancellationToken? token) => flow.Step("pay", _ => cards.Pay(), cancellation: token);
            async Task<bool> IsApproved(WorkflowContext flow)
            {
                var wait = flow.WaitForSignal<Uri>();
                await Task.WhenAny(wait, flow.Delay(TimeSpan.FromDays(1)));
                return wait.IsCompleted;
            }
            public override async Task<int> RunAsync(WorkflowContext flow, bool flag)
            {
                var wait = flow.WaitForSignal<Uri>();
                var timer = flow.Delay(TimeSpan.FromDays(1));
                {{body}}
                return 0;
            }
        }
        """;
}
