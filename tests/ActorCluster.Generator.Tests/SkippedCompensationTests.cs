namespace ActorCluster.Generator.Tests;

/// <summary>A canceled instance skips every later operation that has no token, so one that cleans up must have a token.</summary>
public sealed class SkippedCompensationTests
{
    const string Refund = "await flow.Step(\"refund\", _ => cards.Refund());";

    [Theory]
    [InlineData("catch")]
    [InlineData("catch (Exception)")]
    [InlineData("catch (OperationCanceledException)")]
    [InlineData("catch (TaskCanceledException)")]
    [InlineData("catch (Exception e) when (e is WorkflowOperationException or OperationCanceledException)")]
    [InlineData("catch (Exception e) when (e is not WorkflowOperationException)")]
    [InlineData("catch (Exception e) when (e is not OperationCanceledException || flag)")]
    [InlineData("catch (Exception) when (flow.CancellationToken.IsCancellationRequested)")]
    [InlineData("catch (OperationCanceledException) when (flag) { throw; } catch")]
    [InlineData("catch (WorkflowOperationException) { } catch")]
    [InlineData("catch (OperationCanceledException) { throw; } finally")]
    [InlineData("finally")]
    public Task An_operation_in_a_block_that_a_cancellation_reaches_needs_a_token(string clause) =>
        MisuseBuild.AssertErrorAsync(Guarded($"{clause} {{ {Refund} }}"), "ACTOR080", "Pass CancellationToken.None");

    [Theory]
    [InlineData("catch (WorkflowOperationException)")]
    [InlineData("catch (Exception e) when (e is not OperationCanceledException)")]
    [InlineData("catch (Exception e) when (!(e is OperationCanceledException) && flag)")]
    [InlineData("catch (Exception e) when (e is WorkflowOperationException or TimeoutException)")]
    [InlineData("catch (Exception e) when (e is WorkflowOperationException failed && failed.Error.Is<TimeoutException>())")]
    [InlineData("catch (Exception e) when (e is WorkflowOperationException { Message.Length: > 0 })")]
    [InlineData("catch (OperationCanceledException) when (!flow.CancellationToken.IsCancellationRequested)")]
    [InlineData("catch (OperationCanceledException) { throw; } catch")]
    [InlineData("catch (Exception e) when (e is OperationCanceledException) { throw; } catch")]
    public async Task A_clause_that_excludes_the_cancellation_needs_none(string clause) =>
        Assert.Empty(await MisuseBuild.RunAsync(Guarded($"{clause} {{ {Refund} }}")));

    [Theory]
    [InlineData("await flow.Call(\"a\", _ => Task.CompletedTask);", "Call")]
    [InlineData("await flow.Delay(TimeSpan.Zero);", "Delay")]
    [InlineData("await flow.WaitForSignal<Uri>();", "WaitForSignal")]
    [InlineData("await flow.WaitUntil(() => flag);", "WaitUntil")]
    [InlineData("await flow.Child<Order>().RunAsync(flag);", "RunAsync")]
    [InlineData("await flow.Delay(TimeSpan.Zero, null);", "Delay")]
    [InlineData("await flow.Delay(TimeSpan.Zero, default);", "Delay")]
    [InlineData("await Task.WhenAll(new[] { 1 }.Select(n => flow.Step(\"a\", _ => cards.Refund())));", "Step")]
    [InlineData("if (e is OperationCanceledException) " + Refund, "Step")]
    [InlineData("if (flag) throw; " + Refund, "Step")]
    [InlineData("await Undo(flow);", "Step")]
    [InlineData("await Steps.Undo(flow, cards);", "Step")]
    [InlineData("await Pause(flow);", "Order.Pause")]
    [InlineData("await Local(); async Task Local() { if (flag) await Local(); await Undo(flow); }", "Step")]
    public Task Each_operation_is_reported_also_in_a_helper(string code, string operation) =>
        MisuseBuild.AssertErrorAsync(Guarded($"catch (Exception e) {{ {code} }}"), "ACTOR080", $"{operation} runs in a catch block");

    [Theory]
    [InlineData("await flow.Delay(TimeSpan.Zero, CancellationToken.None); await flow.Delay(TimeSpan.Zero, default(CancellationToken));")]
    [InlineData("await flow.Delay(TimeSpan.Zero, flow.CancellationToken);")]
    [InlineData("await Pause(flow, CancellationToken.None);")]
    [InlineData("flow.SetStatus(flow.NewGuid()); return await flow.ContinueAsNew(this, flag);")]
    [InlineData("if (e is OperationCanceledException) throw; " + Refund)]
    [InlineData("if (e is not OperationCanceledException) " + Refund)]
    [InlineData("if (flow.CancellationToken.IsCancellationRequested) { return 1; } else " + Refund)]
    [InlineData("flow.CancellationToken.ThrowIfCancellationRequested(); " + Refund)]
    public async Task Code_with_a_token_or_a_check_of_its_own_is_not_reported(string code) =>
        Assert.Empty(await MisuseBuild.RunAsync(Guarded($"catch (Exception e) {{ {code} }}")));

    [Theory]
    [InlineData("var undo = new Stack<Func<Task>>(); undo.Push(() => @);", "while (undo.TryPop(out var next)) await next();")]
    [InlineData("List<Func<Task>> undo = [() => @];", "foreach (var next in undo) await next();")]
    [InlineData("Func<Task> undo = null; undo = async () => await @;", "await undo();")]
    [InlineData("var saga = new Saga(); saga.AddCompensation(() => @);", "await saga.Compensate();")]
    public async Task A_compensation_that_is_kept_for_later_needs_a_token(string before, string code)
    {
        await MisuseBuild.AssertErrorAsync(With("flow.Delay(TimeSpan.Zero)"), "ACTOR080", "Delay");
        Assert.Empty(await MisuseBuild.RunAsync(With("flow.Delay(TimeSpan.Zero, CancellationToken.None)")));

        string With(string operation) => Guarded($"catch {{ {code} }}", before.Replace("@", operation));
    }

    [Fact]
    public async Task Operations_that_began_before_the_block_are_not_reported() => Assert.Empty(await MisuseBuild.RunAsync(Guarded(
        "finally { await Task.WhenAll(all); await one; }", "var all = new[] { 1 }.Select(n => Undo(flow)).ToList(); var one = Undo(flow);")));

    [Fact]
    public async Task A_block_that_guards_no_await_is_not_reported() =>
        Assert.Empty(await MisuseBuild.RunAsync(Guarded("finally { }", $"try {{ int.Parse(flow.Id); }} catch {{ {Refund} }}")));

    [Fact]
    public Task A_scope_that_compensates_when_it_is_disposed_needs_a_token() => MisuseBuild.AssertErrorAsync(
        Guarded("finally { }") + $"class Scope(WorkflowContext flow, ICards cards) {{ public async ValueTask DisposeAsync() {{ {Refund} }} }}",
        "ACTOR080",
        "runs in DisposeAsync");

    [Theory]
    [InlineData(", StaysCanceled = false", false)]
    [InlineData(", StaysCanceled = true", true)]
    public async Task A_workflow_that_continues_after_its_cancellation_needs_no_token(string option, bool isReported) => Assert.Equal(
        isReported ? ["ACTOR080"] : [],
        (await MisuseBuild.RunAsync(Guarded($"finally {{ {Refund} }}", option: option))).Select(found => found.Id));

    static string Guarded(string clauses, string before = "", string option = "") => $$"""
        using System.Threading;
        using ActorCluster.Workflows;
        interface ICards { Task Charge(); Task Refund(); }
        class Saga { public void AddCompensation(Func<Task> undo) { } public async Task Compensate() { } }
        static class Steps { public static Task Undo(WorkflowContext flow, ICards cards) => flow.Step("undo", _ => cards.Refund()); }
        [Workflow("order"{{option}})]
        class Order(ICards cards) : Workflow<bool, int>
        {
            Task Undo(WorkflowContext flow) => flow.Step("undo", _ => cards.Refund());
            Task Pause(WorkflowContext flow, CancellationToken? token = null) => flow.Delay(TimeSpan.Zero, token);
            public override async Task<int> RunAsync(WorkflowContext flow, bool flag)
            {
                {{before}}
                try { await flow.Step("charge", _ => cards.Charge()); }
                {{clauses}}
                return 0;
            }
        }
        """;
}
