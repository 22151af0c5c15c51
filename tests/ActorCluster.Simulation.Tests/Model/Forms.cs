using ActorCluster.Grains;
using ActorCluster.Membership;

namespace ActorCluster.Simulation.Tests.Model;

/// <summary>Registers a kind for each form of grain, and lists what the form offers.</summary>
static class Forms
{
    public static GrainKinds Register(TimeProvider time) => new GrainKinds()
        .Add(Form.Json.Kind(), () => new JsonStepGrain(time))
        .Add(Form.Unbatched.Kind(), () => new JsonStepGrain(time), new() { GroupCommit = false })
        .Add(Form.Batched.Kind(), () => new BatchedStepGrain(time))
        .Add(Form.Service.Kind(), () => new ServiceStepGrain(time))
        .Add(Form.EventSourced.Kind(), () => new EventSourcedStepGrain(time))
        .Add(Form.InMemory.Kind(), () => new InMemoryStepGrain(time))
        .Add(Form.Reentrant.Kind(), () => new ReentrantStepGrain(time))
        .Add(Form.Worker.Kind(), () => new WorkerStepGrain(time), new() { Workers = 1_000 })
        .Add(Form.Filtered.Kind(), () => new JsonStepGrain(time))
        .Add(Form.OwnFilter.Kind(), () => new OwnFilterStepGrain(time))
        .Add(Form.Placed.Kind(), () => new JsonStepGrain(time), new() { Placement = new OnFollower() })
        .AddFilter(new Guard());

    public static string Kind(this Form form) => form.ToString().ToLowerInvariant();

    public static bool HasStores(this Form form) => form != Form.Worker;

    public static bool Has(this Form form, Method method, Origin origin) => (form, method, origin) switch
    {
        (Form.InMemory, Method.Transaction, _) => false,
        (Form.Worker, Method.Reentrant, _) => false,
        (Form.Worker, _, not (Origin.Await or Origin.OneWay or Origin.Discard)) => false,
        (not (Form.Filtered or Form.OwnFilter), Method.Guarded, _) => false,
        (_, Method.ReadOnly, Origin.AwaitOnce or Origin.SendOnce) => false,
        (_, Method.Transaction, Origin.Timer) => false,
        (_, _, Origin.Event) => method is Method.Plain or Method.Transaction,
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
