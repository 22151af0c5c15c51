using ActorCluster.Engine.Tests.Nested;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>
/// Calls below messages and reminders are rejected as <c>Overloaded</c> for a while. The retry of the delivery continues the same run, so the
/// program must match the model, and nothing may remain undelivered.
/// </summary>
sealed class TransientFailures(PlantedFault? fault = null) : Workload
{
    /// <summary>Outlasts the first few retries of a delivery, so that its attempts can fail at different calls.</summary>
    const int MaxBusyMs = 300;

    /// <summary>Gets how many attempts of deliveries have failed because of a rejected call.</summary>
    public int Retries { get; private set; }

    /// <summary>Gets how many calls have got the reply of an earlier run.</summary>
    public int Replays { get; private set; }

    public override Step Adapt(Step program, Xoshiro256 random)
    {
        return Adapt(WithCaughtFailures(Deliveries.Wrap(program, share: 1, random), random), isRetried: false);

        Step Adapt(Step step, bool isRetried) => step with
        {
            BusyMs = CanBeRejected(step, isRetried) && random.Chance(0.6) ? 1 + random.Next(MaxBusyMs) : 0,
            Body = [.. step.Body.Select(inner => Adapt(inner, IsBodyRetried(step, isRetried)))],
        };
    }

    public override bool IsRelevant(Step program)
    {
        var writers = WritersIn(program);
        return program.Calls().Where(Steps.IsMessage).Any(message => HasBusyCallAfterWriter(AwaitedBy(message)));

        bool HasBusyCallAfterWriter(IEnumerable<Step> calls) => calls.SkipWhile(call => !writers.Contains(call)).Skip(1).Any(call => call.BusyMs > 0);
    }

    public override GrainSimulationOptions Apply(GrainSimulationOptions options) =>
        options with { Tamper = options.Tamper + Count + fault?.TamperResponse() };

    public override Step? FindUnspecified(Step program) =>
        FindUnretried(program, isRetried: false) ?? SequentialModel.Predict(program)[0].FailedMessages.FirstOrDefault();

    protected override string? CheckResult(Step program, Outcome outcome, string? difference) =>
        outcome.Undelivered is [var failed, ..] ? $"a message was not delivered: {failed.Receiver}: {failed.Reason}" : difference;

    /// <summary>Makes some callees throw after their own calls, and their callers continue. The retry must not repeat those calls either.</summary>
    static Step WithCaughtFailures(Step parent, Xoshiro256 random)
    {
        return parent with { Body = [.. parent.Body.Select(step => MaybeFail(WithCaughtFailures(step, random)))] };

        Step MaybeFail(Step step) => parent.Op == Op.Call && step.Op == Op.Call && step.IsAwaited() && AwaitedBy(step).Any() && random.Chance(0.3)
            ? new Step(Op.Try, [step with { Body = [.. step.Body, new(Op.Throw, [])] }])
            : step;
    }

    static Step? FindUnretried(Step step, bool isRetried)
    {
        // A turn that has kept changes is not retried.
        if (step.Op == Op.Keep || (step.BusyMs > 0 && !CanBeRejected(step, isRetried))) return step;
        return step.Body.Select(inner => FindUnretried(inner, IsBodyRetried(step, isRetried))).FirstOrDefault(found => found is not null);
    }

    static bool CanBeRejected(Step step, bool isRetried) => isRetried && step.Op == Op.Call && step.IsAwaited();

    /// <summary>Returns whether a failure in a step's body reaches a delivery, which is then retried.</summary>
    static bool IsBodyRetried(Step step, bool isRetried) => step.IsMessage() || (isRetried && step.Op != Op.Try);

    void Count(LinkMessage request, LinkMessage response)
    {
        if (response.GrainReply is not { } reply) return;
        if (reply.Failure is { ContinuesRun: true } && request.GrainRequest?.Call is { Chain.Count: 0 }) Retries++;
        if (reply.Nested is { WasReplayed: true }) Replays++;
    }
}
