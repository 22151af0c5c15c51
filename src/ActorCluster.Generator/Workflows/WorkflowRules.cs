using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Workflows;

/// <summary>The diagnostics for workflow code.</summary>
static class WorkflowRules
{
    public static readonly DiagnosticDescriptor Nondeterministic = MisuseRules.Error(
        "ACTOR056", "Workflow code is not deterministic", "Workflow code must be deterministic, but {0} {1}");

    /// <summary>The same rule, for what is often correct, such as a setting or a method of a service that only computes.</summary>
    public static readonly DiagnosticDescriptor PossiblyNondeterministic = Nondeterministic.AsWarning();

    /// <summary>The same rule, for what only the whole project shows.</summary>
    public static readonly DiagnosticDescriptor NondeterministicInProject = MisuseRules.Error(
        Nondeterministic.Id, $"{Nondeterministic.Title}", $"{Nondeterministic.MessageFormat}", WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor PossiblyNondeterministicInProject = NondeterministicInProject.AsWarning();

    public static readonly DiagnosticDescriptor SharedWithStep = MisuseRules.Error(
        "ACTOR057", "A step or a call shares state with its workflow", "This step or call {0}");

    public static readonly DiagnosticDescriptor UnreachableClause = MisuseRules.Error("ACTOR058", "A catch or finally block cannot run", "{0}");

    public static readonly DiagnosticDescriptor LostInRace = MisuseRules.Error("ACTOR059", "Task.WhenAny can lose an outcome", "{0}");

    public static readonly DiagnosticDescriptor Discarded = MisuseRules.Error(
        "ACTOR065", "A workflow discards an operation",
        "The task of {0} is discarded, so the workflow can end before the operation has run, and does not see its failure. Await it now or later.");

    public static readonly DiagnosticDescriptor UnreadWait = MisuseRules.Error(
        "ACTOR066", "A wait can consume a signal that no code reads",
        "The wait in '{0}' can consume a signal, but the method can end without reading it. Begin it where you await it; signals are buffered.");

    public static readonly DiagnosticDescriptor ChangeInEvent = MisuseRules.Error(
        "ACTOR079", "A step can run an event handler of its workflow",
        "A step uses '{0}', and if it raises this event, a replay lacks the change to '{1}'. Subscribe inside the step, and return the value.");

    public static readonly DiagnosticDescriptor SkippedCompensation = MisuseRules.Error(
        "ACTOR080", "A cancellation skips an operation that cleans up",
        "{0} runs in {1} without a token, so a canceled instance skips it. Pass CancellationToken.None to run it in any case, as a "
            + "compensation must, or the context's CancellationToken to skip it.");

    public static Diagnostic At(this DiagnosticDescriptor rule, IOperation operation, params object[] arguments) =>
        Diagnostic.Create(rule, operation.Syntax.GetLocation(), arguments);
}
