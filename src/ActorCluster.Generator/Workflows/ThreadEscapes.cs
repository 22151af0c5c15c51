using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Recognizes the members of the framework that block workflow code, or resume it from a timer or another thread.</summary>
static class ThreadEscapes
{
    const string Timer = "uses a real timer. Use flow.Delay.";
    const string Timeout = "uses a real timer. Use the operation's own timeout, or Task.WhenAny with flow.Delay.";
    const string Blocks = "blocks the workflow's thread. Use await.";
    const string Leaves = "leaves the workflow's thread. ";
    const int ContinueOnCapturedContext = 1;

    /// <summary>Returns the problem and its fix, or null.</summary>
    public static string? Describe(IOperation use, ISymbol member)
    {
        if (!SymbolRules.IsFramework(member.ContainingType)) return null;
        return (member.ContainingType.Name, member.Name) switch
        {
            ("Task", "Delay") or ("Thread", "Sleep") or ("Timer" or "PeriodicTimer", ".ctor") or ("TimeProvider", "CreateTimer") => Timer,
            ("CancellationTokenSource", "CancelAfter") => Timeout,
            ("CancellationTokenSource", ".ctor") or ("Task", "WaitAsync") when TakesTime(member) => Timeout,
            ("Task", "Run" or "Start") or ("TaskFactory" or "ThreadPool", _) or ("Thread", ".ctor") => Leaves + "Move the work into flow.Step.",
            ("Parallel", _) or ("ParallelEnumerable", "AsParallel") => Leaves + "Start several steps, and await Task.WhenAll.",
            ("Task", "ContinueWith") => Leaves + "Await the task in an async method.",
            ("Task", "WhenEach") => Leaves + "Call Task.WhenAny in a loop.",
            ("CancellationTokenSource", "CancelAsync") => Leaves + "Use Cancel.",
            ("SemaphoreSlim", "WaitAsync") when member is IMethodSymbol { Parameters.IsEmpty: false } => Leaves + "Call it without arguments.",
            (_, "ConfigureAwait") when DropsContext(use) => Leaves + "Remove it.",
            ("Task" or "SemaphoreSlim" or "ManualResetEventSlim" or "CountdownEvent" or "Monitor", "Wait") => Blocks,
            ("Task" or "WaitHandle", "WaitAll" or "WaitAny" or "WaitOne") or ("Thread", "Join") or ("SpinWait", "SpinUntil") => Blocks,
            ("BlockingCollection", "Take" or "GetConsumingEnumerable") or ("Barrier", "SignalAndWait") => Blocks,
            _ => ReadsResult(member) && OpenTasks.IsReadBy(use) ? Blocks : null,
        };
    }

    /// <summary>Returns whether a member blocks only if its task is open, which the compiler cannot know for certain.</summary>
    public static bool ReadsResult(ISymbol member) => (member.ContainingType.Name, member.Name)
        is ("Task" or "ValueTask", "Result") or ("TaskAwaiter" or "ValueTaskAwaiter" or "ConfiguredTaskAwaiter", "GetResult");

    static bool TakesTime(ISymbol member) =>
        member is IMethodSymbol method && method.Parameters.Any(parameter => parameter.Type.Name is "TimeSpan" or "Int32");

    static bool DropsContext(IOperation use) => (use as IInvocationOperation)?.Arguments.LastOrDefault()?.Value.ConstantValue.Value switch
    {
        bool keepsContext => !keepsContext,
        int options => (options & ContinueOnCapturedContext) == 0,
        _ => false,
    };
}
