using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Workflows;

/// <summary>The diagnostics for workflow code.</summary>
static class WorkflowRules
{
    public static readonly DiagnosticDescriptor Nondeterministic = MisuseRules.Warning(
        "ACTOR056", "Workflow code is not deterministic", "Workflow code must be deterministic, but {0} {1}");

    /// <summary>The same rule, for what only the whole project shows.</summary>
    public static readonly DiagnosticDescriptor NondeterministicInProject = MisuseRules.Warning(
        Nondeterministic.Id, $"{Nondeterministic.Title}", $"{Nondeterministic.MessageFormat}", WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor SharedWithStep = MisuseRules.Warning(
        "ACTOR057", "A step or a call shares state with its workflow", "This step or call {0}");

    public static readonly DiagnosticDescriptor UnreachableClause = MisuseRules.Warning("ACTOR058", "A catch or finally block cannot run", "{0}");

    public static readonly DiagnosticDescriptor LostInRace = MisuseRules.Warning("ACTOR059", "Task.WhenAny can lose an outcome", "{0}");

    public static readonly DiagnosticDescriptor Discarded = MisuseRules.Warning(
        "ACTOR065", "A workflow discards an operation",
        "The task of {0} is discarded, so the workflow can end before the operation has run, and does not see its failure. Await it now or later.");

    public static readonly DiagnosticDescriptor UnreadWait = MisuseRules.Warning(
        "ACTOR066", "A wait can consume a signal that no code reads",
        "The wait in '{0}' can consume a signal, but the method can end without reading it. Begin it where you await it; signals are buffered.");

    public static readonly DiagnosticDescriptor RecordedClient = MisuseRules.Warning(
        "ACTOR078", "A workflow's history can record the state of a client",
        "Steps use '{0}', so the history can record what they change in this {1}. Its readers would see a token, and a replay would restore it "
            + "after it has expired. Inject the client, create it inside the step, or keep it in a [NonSerialized] field. "
            + "If later code needs a change, return it from the step.");

    public static readonly DiagnosticDescriptor ChangeInEvent = MisuseRules.Warning(
        "ACTOR079", "A step can run an event handler of its workflow",
        "A step uses '{0}', and if it raises this event, a replay lacks the change to '{1}'. Subscribe inside the step, and return the value.");

    public static Diagnostic At(this DiagnosticDescriptor rule, IOperation operation, params object[] arguments) =>
        Diagnostic.Create(rule, operation.Syntax.GetLocation(), arguments);
}
