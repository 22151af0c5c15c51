namespace ActorCluster.Engine.Tests.Model;

/// <summary>Calls the method that a step names.</summary>
static class StepCalls
{
    /// <summary>Returns the identity of the target, which is also the name of the topic that it subscribes to.</summary>
    public static string Identity(this Step call) => $"{call.Tenant}-{call.Target.Number}";

    public static GrainId TargetId(this Step call) => new(call.Target.Form.Kind(), call.Identity());

    /// <summary>Returns a reference to the target. For one form, it is converted from a reference that names another interface and no kind.</summary>
    public static T Reference<T>(this IGrainCaller caller, Step call) where T : IGrain
    {
        var direct = caller.GetGrain<T>(call.TargetId());
        if (call.Target.Form != Form.Journaled) return direct;
        var other = caller.GetGrain<IJournaledSteps>(call.Identity());
        Assert.Equal(call.TargetId(), GrainId.Parse($"{other.GetGrainId()}"));
        Assert.Single(new HashSet<IGrain> { direct, other });
        return other.AsReference<T>();
    }

    /// <summary>Returns the name of the method that <see cref="InvokeAsync"/> calls.</summary>
    public static string MethodName(this Step call) => call.Method switch
    {
        Method.ReadOnly => nameof(ISteps.View),
        Method.Transaction => nameof(ITransactionSteps.Transact),
        Method.Reentrant => nameof(IReentrantSteps.Interleave),
        _ => $"{call.Method}",
    };

    public static Task<Observation[]> InvokeAsync(this IGrainCaller caller, Step call) => call.Method switch
    {
        _ when call.Target.Form == Form.Service => InvokeServiceAsync(caller, call),
        Method.Synchronous => caller.Reference<ISteps>(call).Synchronous(call),
        Method.ReadOnly => caller.Reference<ISteps>(call).View(call),
        Method.Transaction => caller.Reference<ITransactionSteps>(call).Transact(call),
        Method.Reentrant => caller.Reference<IReentrantSteps>(call).Interleave(call),
        Method.Guarded => caller.Reference<IGuardedSteps>(call).Guarded(call),
        _ => caller.Reference<ISteps>(call).Plain(call),
    };

    static async Task<Observation[]> InvokeServiceAsync(IGrainCaller caller, Step call)
    {
        var method = call.Method switch
        {
            Method.Synchronous => StepServiceMethods.Synchronous,
            Method.ReadOnly => StepServiceMethods.View,
            Method.Transaction => StepServiceMethods.Transact,
            Method.Reentrant => StepServiceMethods.Interleave,
            _ => StepServiceMethods.Plain,
        };
        var reply = await caller.CallAsync(method, Form.Service.Kind(), call.Identity(), JsonText.Of(call));
        return reply.To<Observation[]>();
    }
}
