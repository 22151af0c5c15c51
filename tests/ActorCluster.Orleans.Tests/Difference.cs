using Parity;

namespace ActorCluster.Orleans.Tests;

/// <summary>An intended difference between the runtimes, and a row of the migration guide.</summary>
/// <param name="Title">The situation, as the guide names it.</param>
/// <param name="InOrleans">What each of the scenarios observes on a silo.</param>
/// <param name="InActorCluster">What each of the scenarios observes on a node.</param>
/// <param name="Explanation">The reason or the remedy, in Markdown.</param>
/// <param name="Scenarios">The scenarios that show the difference.</param>
sealed record Difference(string Title, string InOrleans, string InActorCluster, string Explanation, params string[] Scenarios)
{
    const string Kept = "Kept";
    const string Discarded = "Discarded";
    const string Succeeds = "Succeeds";
    const string Failed = "`RequestFailedException`";
    const string TimedOut = "`TimeoutException`";

    public static IReadOnlyList<Difference> All { get; } =
    [
        new("Changes, reminders, events and notifications before a method or a filter throws", Kept, Discarded,
            "A turn is [atomic](rules.md).",
            nameof(ExceptionScenarios.A_change_before_a_throw),
            nameof(ReminderScenarios.A_reminder_that_is_set_before_a_throw),
            nameof(TopicScenarios.An_event_that_is_published_before_a_throw),
            nameof(ObserverScenarios.A_notification_before_a_throw),
            nameof(FilterScenarios.A_change_before_a_filter_retries),
            nameof(FilterScenarios.A_saved_change_before_a_filter_throws)),
        new("An unsaved change", Discarded, Kept, "Every turn saves.",
            nameof(LifecycleScenarios.A_change_without_WriteStateAsync)),
        new("A change in `OnDeactivateAsync`", Kept, Discarded, "The activation has ended.",
            nameof(LifecycleScenarios.A_change_in_OnDeactivateAsync)),
        new("Fields and reminders after `ClearStateAsync`", Kept, Discarded, "`DeleteState` removes the whole grain.",
            nameof(LifecycleScenarios.Fields_after_ClearStateAsync),
            nameof(ReminderScenarios.Reminders_after_ClearStateAsync)),
        new("Idle workers above the limit", Kept, Discarded, "All keys share the limit.",
            nameof(WorkerScenarios.Idle_workers_of_more_keys_than_the_limit)),
        new("A constructor reads the key", Succeeds, "`NotSupportedException`", "Use the key, `State` and `Grains` from `OnActivateAsync` on.",
            nameof(LifecycleScenarios.A_constructor_reads_the_key)),
        new("A grain throws, or a caller cancels", "Original type", Failed,
            "Use [`[GrainException]` or `OriginalExceptions`](grain-failures.md#your-own-exception-types).",
            nameof(ExceptionScenarios.A_method_throws_a_framework_exception),
            nameof(ExceptionScenarios.A_method_throws_its_own_exception_type),
            nameof(ExceptionScenarios.The_caller_cancels),
            nameof(LifecycleScenarios.OnActivateAsync_throws)),
        new("No class has the interface", "`ArgumentException`", Failed, "The cluster resolves the kind.",
            nameof(ReferenceScenarios.A_call_to_an_interface_without_a_class)),
        new("An argument of 2 MiB", Succeeds, Failed, "The [limit](../reference/limits.md) is 1 MiB.",
            nameof(ExceptionScenarios.An_argument_of_2_MiB)),
        new("`[ReadOnly]` writes or notifies", Succeeds, Failed,
            "It cannot change its own grain. The writes of grains that it calls do commit, also with `[Transaction]`.",
            nameof(SchedulingScenarios.A_ReadOnly_method_changes_the_state),
            nameof(ObserverScenarios.A_ReadOnly_method_calls_an_observer)),
        new("`[ReadOnly]` while a write awaits", TimedOut, Succeeds, "It reads committed state.",
            nameof(SchedulingScenarios.A_ReadOnly_call_while_a_writing_call_awaits)),
        new("A → B → A", TimedOut, Succeeds, "[Callbacks](rules.md#callbacks) need no `AllowCallChainReentrancy`.",
            nameof(SchedulingScenarios.A_call_returns_to_the_waiting_grain)),
        new("A timer tick", "Filtered", "Not filtered", "Filters wrap only calls.",
            nameof(FilterScenarios.A_timer_tick_of_a_grain_with_a_filter)),
        new("`RequestContext` in events, observers and `OnActivateAsync`", "Set", "Empty", "Pass the value as data.",
            nameof(RequestContextScenarios.The_request_context_in_OnActivateAsync),
            nameof(TopicScenarios.The_request_context_in_an_event_handler),
            nameof(ObserverScenarios.The_request_context_in_an_observer)),
        new("An awaited observer throws", "Original type", Succeeds, "It runs after the commit.",
            nameof(ObserverScenarios.A_grain_awaits_an_observer_that_throws)),
        new("Two references to one observer", "Different", "Equal", "An object has one reference.",
            nameof(ObserverScenarios.Two_references_to_one_observer_object)),
    ];
}
