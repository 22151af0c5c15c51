using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse;

/// <summary>
/// The diagnostics for grain code that does not do what it appears to do. A rule is an error if the code loses or falsifies data. It is a warning
/// if the mistake is harmless or fails at run time, or if the compiler cannot distinguish it from correct code.
/// </summary>
static class MisuseRules
{
    public static readonly DiagnosticDescriptor DiscardedCall = Error(
        "ACTOR050", "A grain call is discarded before an await",
        "The task of {0} is discarded before an await, so the call can run inside a turn that is waiting for this handler, "
            + "and that turn can overwrite its changes. Await the call, make it with Send, or mark its interface method with [OneWay].");

    public static readonly DiagnosticDescriptor UnstableIndex = Error(
        "ACTOR051", "An indexed property depends on more than the state",
        "The index on {0} becomes stale, because the property depends on {1} and an index is updated only when the state changes. "
            + "Index a stored value, such as a due date, and compare it in the query.");

    /// <summary>A static member that can be set is often a constant in practice.</summary>
    public static readonly DiagnosticDescriptor IndexOnStaticMember = UnstableIndex.AsWarning();

    public static readonly DiagnosticDescriptor IneffectiveAttribute = Error(
        "ACTOR052", "A grain attribute has no effect", "[{0}] has no effect on {1}. {2}", WellKnownDiagnosticTags.CompilationEnd);

    /// <summary>Only transactions and <c>[AtMostOnce]</c> protect data.</summary>
    public static readonly DiagnosticDescriptor HarmlessAttribute = IneffectiveAttribute.AsWarning();

    public static readonly DiagnosticDescriptor ChangeBeforeThrow = Error(
        "ACTOR053", "A change to the state is followed by a throw",
        "This change to State is discarded, because the method then throws. Call KeepChanges() before the throw, or remove the change.");

    public static readonly DiagnosticDescriptor ChangeInDeactivation = Error(
        "ACTOR054", "OnDeactivateAsync changes the state",
        "This change to State is discarded, because OnDeactivateAsync runs after the activation has ended. "
            + "Make the change in a grain method or a timer.");

    public static readonly DiagnosticDescriptor ChangeInBackground = Error(
        "ACTOR055", "Background code changes the state",
        "This change to State fails or is lost, because the delegate of {0} can run after the turn has ended. {1}");

    public static readonly DiagnosticDescriptor ChangeToCapturedCopy = Error(
        "ACTOR061", "A delegate changes a copy from an earlier turn",
        "{0} refers to a part of State or a value of a durable collection from an earlier turn, so this change is not stored. "
            + "Capture a key instead, and read the object again in the turn that changes it.");

    public static readonly DiagnosticDescriptor ChangeToCopyInField = Error(
        "ACTOR062", "A copy from an earlier turn is changed through a field",
        "{0} keeps a part of State or a value of a durable collection from an earlier turn, so this change is not stored. "
            + "Read the object again in every call, for example through a property. If the grain stores the object again later, "
            + "mark the field [NonSerialized], which disables this check.");

    /// <summary>A service of another project may return a clone of what it has got.</summary>
    public static readonly DiagnosticDescriptor ChangeToResultOfService = ChangeToCopyInField.AsWarning();

    public static readonly DiagnosticDescriptor ReadOfOldCopy = Error(
        "ACTOR067", "A copy from an earlier turn is read or compared",
        "{0} refers to a copy of stored data from an earlier turn. It does not show the changes of later turns, and is another object than "
            + "the stored one. Keep a key instead, and read the object again. If you want the earlier values, keep a clone.");

    public static readonly DiagnosticDescriptor ChangeInConstructor = Error(
        "ACTOR063", "A constructor changes the state",
        "This change to State cannot be stored, because the constructor runs before the first turn. "
            + "Make the change in OnActivateAsync, or use an initializer in the state's class.");

    public static readonly DiagnosticDescriptor ChangeInDisposal = Error(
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
            + "Remove [UseGrainScheduler(false)], or await the task and continue in the method.");

    public static readonly DiagnosticDescriptor BlockedScheduler = Error(
        "ACTOR076", "A grain blocks on a task that needs its scheduler",
        "The delegate of {0} runs on the grain's scheduler, so it cannot run while the grain blocks here. "
            + "Await the task, or use Task.Run if the delegate does not use the grain.");

    public static readonly DiagnosticDescriptor CallbackWithoutTurn = Error(
        "ACTOR077", "A callback uses a member that needs a turn", "This delegate uses {0}, which needs a turn, but {1} runs it outside of one. {2}");

    /// <summary>A service can also call back while the turn that uses it is still running.</summary>
    public static readonly DiagnosticDescriptor CallbackOfService = CallbackWithoutTurn.AsWarning();

    /// <summary>The code is correct, so this must not fail a build that treats warnings as errors.</summary>
    public static readonly DiagnosticDescriptor StreamOnlyReads = new(
        "ACTOR081", "A stream that only reads lacks [ReadOnly]",
        "{0} appears to change nothing, but without [ReadOnly] each item costs a call. With the attribute, one call returns up to 256 items.",
        "ActorCluster", DiagnosticSeverity.Info, isEnabledByDefault: true);

    public static DiagnosticDescriptor Error(string id, string title, string text, params string[] tags) =>
        new(id, title, text, "ActorCluster", DiagnosticSeverity.Error, isEnabledByDefault: true, customTags: tags);

    /// <summary>Returns the same rule for the cases that can be correct.</summary>
    public static DiagnosticDescriptor AsWarning(this DiagnosticDescriptor rule) =>
        Warning(rule.Id, $"{rule.Title}", $"{rule.MessageFormat}", [.. rule.CustomTags]);

    static DiagnosticDescriptor Warning(string id, string title, string text, params string[] tags) =>
        new(id, title, text, "ActorCluster", DiagnosticSeverity.Warning, isEnabledByDefault: true, customTags: tags);
}
