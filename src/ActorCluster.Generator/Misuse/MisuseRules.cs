using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse;

/// <summary>The diagnostics for grain code that runs, but probably does not do what it appears to do.</summary>
static class MisuseRules
{
    public static readonly DiagnosticDescriptor DiscardedCall = Warning(
        "ACTOR050", "A grain call is discarded before an await",
        "The task of {0} is discarded before an await, so the call can run inside a turn that is waiting for this handler, "
            + "and that turn can overwrite its changes. Await the call, make it with Send, or mark its interface method with [OneWay].");

    public static readonly DiagnosticDescriptor UnstableIndex = Warning(
        "ACTOR051", "An indexed property depends on more than the state",
        "The index on {0} becomes stale, because the property depends on {1} and an index is updated only when the state changes. "
            + "Index a stored value, such as a due date, and compare it in the query.");

    public static readonly DiagnosticDescriptor IneffectiveAttribute = Warning(
        "ACTOR052", "A grain attribute has no effect", "[{0}] has no effect on {1}. {2}", WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor ChangeBeforeThrow = Warning(
        "ACTOR053", "A change to the state is followed by a throw",
        "This change to State is discarded, because the method then throws. Call KeepChanges() before the throw, or remove the change.");

    public static readonly DiagnosticDescriptor ChangeInDeactivation = Warning(
        "ACTOR054", "OnDeactivateAsync changes the state",
        "This change to State is discarded, because OnDeactivateAsync runs after the activation has ended. "
            + "Make the change in a grain method or a timer.");

    public static readonly DiagnosticDescriptor ChangeInBackground = Warning(
        "ACTOR055", "Background code changes the state",
        "This change to State fails or is lost, because the delegate of {0} can run after the turn has ended. {1}");

    public static readonly DiagnosticDescriptor ChangeToCapturedCopy = Warning(
        "ACTOR061", "A delegate changes a copy from an earlier turn",
        "{0} refers to a part of State or a value of a durable collection from an earlier turn, so this change is not stored. "
            + "Capture a key instead, and read the object again in the turn that changes it.");

    public static readonly DiagnosticDescriptor ChangeToCopyInField = Warning(
        "ACTOR062", "A copy from an earlier turn is changed through a field",
        "{0} keeps a part of State or a value of a durable collection from an earlier turn, so this change is not stored. "
            + "Read the object again in every call, for example through a property. If the grain stores the object again later, "
            + "mark the field [NonSerialized], which disables this check.");

    public static readonly DiagnosticDescriptor ReadOfOldCopy = Warning(
        "ACTOR067", "A copy from an earlier turn is read or compared",
        "{0} refers to a copy of stored data from an earlier turn. It does not show the changes of later turns, and is another object than "
            + "the stored one. Keep a key instead, and read the object again. If you want the earlier values, keep a clone.");

    public static readonly DiagnosticDescriptor ChangeInConstructor = Warning(
        "ACTOR063", "A constructor changes the state",
        "This change to State cannot be stored, because the constructor runs before the first turn. "
            + "Make the change in OnActivateAsync, or use an initializer in the state's class.");

    public static readonly DiagnosticDescriptor ChangeInDisposal = Warning(
        "ACTOR064", "Dispose changes the state",
        "This change to State is discarded, because {0} runs after the activation has ended. Make the change in a grain method or a timer.");

    public static readonly DiagnosticDescriptor UnstableCall = Warning(
        "ACTOR073", "A grain call depends on the clock, randomness or a new ID",
        "{0} uses {1} for {2}. If the handler runs again after a failure, the value differs, so {3}. Use Turn.Current.RequestedAt or "
            + "Turn.Current.NewGuid(), or mark the called method with [Repeatable] if running it twice is harmless.");

    public static readonly DiagnosticDescriptor CaughtTimeout = Warning(
        "ACTOR074", "A grain call that times out throws no TimeoutException",
        "This clause does not catch the timeout of {0}, which is not a TimeoutException. "
            + "Use catch (RequestFailedException e) when (e.Error == ErrorCode.DeadlineExceeded).");

    public static readonly DiagnosticDescriptor RacingContinuation = Warning(
        "ACTOR075", "A task runs in parallel with its grain",
        "The delegate of {0} {1}, but runs on the thread pool, in parallel with the grain's other code. "
            + "Add [assembly: UseGrainScheduler], or await the task and continue in the method.");

    public static readonly DiagnosticDescriptor BlockedScheduler = Warning(
        "ACTOR076", "A grain blocks on a task that needs its scheduler",
        "With [UseGrainScheduler], a task that {0} created before an await cannot run while the grain blocks here, so this wait can time out "
            + "or never end. Await the task, or give it TaskScheduler.Default.");

    public static readonly DiagnosticDescriptor CallbackWithoutTurn = Warning(
        "ACTOR077", "A callback uses a member that needs a turn", "This delegate uses {0}, which needs a turn, but {1} runs it outside of one. {2}");

    public static DiagnosticDescriptor Warning(string id, string title, string text, params string[] tags) =>
        new(id, title, text, "ActorCluster", DiagnosticSeverity.Warning, isEnabledByDefault: true, customTags: tags);
}
