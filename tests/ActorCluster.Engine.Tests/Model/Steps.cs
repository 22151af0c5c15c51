namespace ActorCluster.Engine.Tests.Model;

/// <summary>Inspects, edits and prints programs.</summary>
static class Steps
{
    public static IEnumerable<Step> Flatten(this Step step) => step.Body.SelectMany(Flatten).Prepend(step);

    public static IEnumerable<Step> Calls(this Step step) => step.Flatten().Where(inner => inner.Op == Op.Call);

    /// <summary>Returns the steps that the handler of a call runs itself, except for its calls.</summary>
    public static IEnumerable<Step> OwnSteps(this Step parent) =>
        parent.Body.Where(step => step.Op != Op.Call).SelectMany(step => step.OwnSteps().Prepend(step));

    public static IEnumerable<Target> Targets(this Step step) => step.Calls().Select(call => call.Target).Distinct();

    public static bool IsAwaited(this Step call) => call.Origin is Origin.Await or Origin.AwaitOnce;

    /// <summary>Returns whether a step is a call that commits with its turn and is retried if it fails.</summary>
    public static bool IsMessage(this Step step) =>
        step.Origin is Origin.Send or Origin.SendOnce or Origin.Reminder or Origin.Event or Origin.KeyedEvent;

    public static bool IsTimer(this Step step) => step.Origin is Origin.Timer or Origin.DelegateTimer;

    /// <summary>Returns whether a step is a call that a grain schedules for itself.</summary>
    public static bool IsTick(this Step step) => step.IsTimer() || step.Origin == Origin.Reminder;

    public static bool IsSynchronous(this Step step) =>
        step.Op is Op.Read or Op.Write or Op.Pad or Op.Throw or Op.Keep or Op.Deactivate or Op.StayActive or Op.ReadContext
        || step.IsMessage() || step.IsTimer();

    public static bool IsReentrant(this Step call) =>
        call.Method == Method.Reentrant || (call.Target.Form == Form.Reentrant && call.Method != Method.ReadOnly);

    public static bool UsesStore(this Step step) => step.Op is Op.Read or Op.Write or Op.Update or Op.Mutate;

    public static Step Map(this Step step, Func<Step, Step> change) =>
        change(step) with { Body = [.. step.Body.Select(inner => inner.Map(change))] };

    public static Step Retarget(this Step step, Target old, Target replacement) =>
        step.Map(inner => inner.Op == Op.Call && inner.Target == old ? inner with { Target = replacement } : inner);

    public static Step Replace(this Step step, Step old, params Step[] replacement) => step with
    {
        Body = [.. step.Body.SelectMany(inner => inner.Id == old.Id ? replacement : [inner.Replace(old, replacement)])],
    };

    public static string Print(this Step step, string indent = "") =>
        $"{step.Id,4}  {indent}{step.Describe()}\n" + string.Concat(step.Body.Select(inner => inner.Print(indent + "  ")));

    static string Describe(this Step step) => step.Op switch
    {
        Op.Call => $"{step.Origin} {step.Target}.{step.Method}"
            + (step.Argument == Argument.None ? "" : $"({step.Argument})")
            + (step.BusyMs == 0 ? "" : $", busy for {step.BusyMs} ms")
            + (step.PauseMs == 0 ? "" : $", then pause for {step.PauseMs} ms"),
        _ when step.UsesStore() => $"{step.Op} {step.Store}",
        _ => $"{step.Op}",
    };
}
