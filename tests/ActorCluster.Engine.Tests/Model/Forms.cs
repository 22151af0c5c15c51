using ActorCluster.Grains;
using ActorCluster.Membership;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Registers a kind for each form of grain, and lists what the form offers.</summary>
static class Forms
{
    public static GrainKinds Register(TimeProvider time) => new GrainKinds()
        .Add(Form.Json.Kind(), () => new JsonStepGrain(time, Form.Json))
        .Add(Form.Unbatched.Kind(), () => new JsonStepGrain(time, Form.Unbatched), new() { GroupCommit = false })
        .Add(Form.Batched.Kind(), () => new BatchedStepGrain(time))
        .Add(Form.Service.Kind(), () => new ServiceStepGrain(time))
        .Add(Form.EventSourced.Kind(), () => new EventSourcedStepGrain(time))
        .Add(Form.Journaled.Kind(), () => new JournaledStepGrain(time))
        .Add(Form.InMemory.Kind(), () => new InMemoryStepGrain(time))
        .Add(Form.Reentrant.Kind(), () => new ReentrantStepGrain(time))
        .Add(Form.Worker.Kind(), () => new WorkerStepGrain(time))
        .Add(Form.Filtered.Kind(), () => new JsonStepGrain(time, Form.Filtered))
        .Add(Form.OwnFilter.Kind(), () => new OwnFilterStepGrain(time))
        .Add(Form.Placed.Kind(), () => new JsonStepGrain(time, Form.Placed), new() { Placement = new OnFollower() })
        .Add(Form.ShortLived.Kind(), () => new ShortLivedStepGrain(time))
        .Add(Form.InitOnlyState.Kind(), () => new JsonStepGrain<InitOnlyMarks>(time, Form.InitOnlyState))
        .Add(Form.PrivateState.Kind(), () => new JsonStepGrain<PrivateMarks>(time, Form.PrivateState))
        .Add(Form.PolymorphicState.Kind(), () => new JsonStepGrain<PolymorphicMarks>(time, Form.PolymorphicState))
        .AddFilter(new Guard());

    public static string Kind(this Form form) => form.ToString().ToLowerInvariant();

    public static KeyedTopic Topic(this Form form) => new(form.Kind()) { Shards = 2 };

    /// <summary>Returns whether a call puts a grain on the list of active grains for the rest of the test.</summary>
    public static bool StaysListed(this Form form) => form is not (Form.Worker or Form.ShortLived);

    public static bool HasStores(this Form form) => form != Form.Worker;

    public static bool Has(this Form form, Method method, Origin origin) => (form, method, origin) switch
    {
        (Form.InMemory, Method.Transaction, _) => false,
        (Form.Worker, Method.Reentrant, _) => false,
        (Form.Worker, _, not (Origin.Await or Origin.OneWay or Origin.Discard)) => false,
        (not (Form.Filtered or Form.OwnFilter), Method.Guarded, _) => false,
        (_, Method.ReadOnly, Origin.AwaitOnce or Origin.SendOnce) => false,
        (_, Method.Transaction, Origin.Timer or Origin.DelegateTimer) => false,
        (_, Method.Guarded, Origin.DelegateTimer) => false,
        (_, _, Origin.Event) => method is Method.Plain or Method.Transaction,
        (_, _, Origin.KeyedEvent) => method == Method.Plain,
        (_, _, Origin.OneWay) => method == Method.Plain && form != Form.Service,
        _ => true,
    };

    public sealed class Guard : IIncomingGrainFilter
    {
        public bool Covers(string kind) => kind == Form.Filtered.Kind();

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
            call.Method.EndsWith(nameof(IGuardedSteps.Guarded), StringComparison.Ordinal)
                ? throw new GrainRefusedException("The method is guarded.")
                : next();
    }

    public sealed class OnFollower : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) =>
            request.Candidates.FirstOrDefault(member => member.Uid != request.Leader.Uid);
    }
}
