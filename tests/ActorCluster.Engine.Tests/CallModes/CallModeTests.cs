using ActorCluster.Grains.Model;

namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>A real call behaves as its cell of <see cref="CallRules"/> promises.</summary>
public sealed class CallModeTests
{
    public static IEnumerable<object[]> Cells =>
        from grain in Enum.GetValues<GrainForm>()
        from method in Enum.GetValues<MethodForm>()
        from origin in Enum.GetValues<CallOrigin>()
        where CanOccur(method, origin)
        select new object[] { grain, method, origin };

    [Theory]
    [MemberData(nameof(Cells))]
    internal void A_call_behaves_as_its_cell_promises(GrainForm grain, MethodForm method, CallOrigin origin)
    {
        var rule = CallRules.Decide(grain, method, origin);
        var run = new CellRun(grain, method, origin);
        if (rule.Error is not { } expected)
        {
            Assert.Equal(PromiseOf(rule.Mode, origin), run.Observe());
            return;
        }

        // The sender cannot even get the PID of a worker.
        if (grain == GrainForm.Worker && origin == CallOrigin.ActorMessage) expected = "has stateless workers, which have no fixed location";
        var error = run.ObserveRejection();
        Assert.True(error.Contains(expected, StringComparison.Ordinal), $"The error is '{error}'; expected '{expected}'.");
    }

    static bool CanOccur(MethodForm method, CallOrigin origin) => origin switch
    {
        // The runtime makes this call only for a method that starts a transaction.
        CallOrigin.OwnTransaction => method is MethodForm.Transaction or MethodForm.TransactionCreate,
        // These attributes do not apply to lifecycle methods.
        CallOrigin.Lifecycle => method == MethodForm.Plain,
        _ => true,
    };

    static Behavior PromiseOf(CallMode mode, CallOrigin origin) => mode switch
    {
        CallMode.Turn => Behavior.None,
        CallMode.Read => Behavior.OvertakesWriter | Behavior.Yields | Behavior.YieldsAmongReentrantCalls,
        CallMode.Interleaved => Behavior.Yields | Behavior.YieldsAmongReentrantCalls | Behavior.YieldsAfterChange,
        CallMode.InterleavedUntilChange => Behavior.YieldsAmongReentrantCalls,
        CallMode.StartsTransaction => Behavior.RollsBack,
        CallMode.JoinsTransaction when origin == CallOrigin.OwnTransaction => Behavior.RollsBack,
        CallMode.JoinsTransaction => Behavior.RollsBack | Behavior.RollsBackWithCaller,
        _ => throw new NotSupportedException($"The mode {mode} promises no behavior."),
    };
}
