using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>How a program with an unstable argument may end.</summary>
enum Ending { MatchesModel, Unknown, Undelivered }

/// <summary>
/// Handlers pass times and IDs to their calls. A request or a message may stop at a call whose value differs between the runs of its handler, if
/// its failure names that call or one below it. The rest of the program must commit what the model predicts.
/// </summary>
sealed class UnstableArguments : Workload
{
    /// <summary>A pause makes it likely that a kill comes between the commit of a call and that of its caller.</summary>
    const int MaxPauseMs = 400;

    static readonly Argument[] Stable = [Argument.RequestedAt, Argument.NewGuid];

    /// <summary>Gets how many programs with an unstable argument had each ending.</summary>
    public Dictionary<Ending, int> Endings { get; } = [];

    /// <summary>Gets the stable arguments with which a call has got the reply of an earlier run.</summary>
    public HashSet<Argument> Replayed { get; } = [];

    public override Step Adapt(Step program, Xoshiro256 random)
    {
        Argument[] arguments = random.Chance(0.3) ? Stable : [Argument.Unstable, Argument.Unstable, .. Enum.GetValues<Argument>()];
        return Adapt(Deliveries.Wrap(program, share: 0.4, random), isInHandler: false);

        Step Adapt(Step step, bool isInHandler) => step with
        {
            Argument = isInHandler && step.Op == Op.Call ? arguments[random.Next(arguments.Length)] : Argument.None,
            PauseMs = isInHandler && step.Op == Op.Call && step.IsAwaited() && random.Chance(0.7) ? random.Next(MaxPauseMs) : 0,
            Body = [.. step.Body.Select(inner => Adapt(inner, isInHandler || step.Op == Op.Call))],
        };
    }

    public override bool IsRelevant(Step program) => WritersIn(program).Overlaps(program.Calls().SelectMany(AwaitedBy));

    public override GrainSimulationOptions Apply(GrainSimulationOptions options) => options with { Tamper = options.Tamper + NoteReplay };

    /// <summary>A dead letter stores no reply for its idempotency key, so the program's second message with that key makes new calls.</summary>
    public override Step? FindUnspecified(Step program) =>
        program.Calls().Where(call => call.Origin == Origin.SendOnce).SelectMany(AwaitedBy).FirstOrDefault(IsUnstable);

    protected override string? CheckResult(Step program, Outcome outcome, string? difference)
    {
        if (!AtRisk(program).Any()) return difference;
        var stops = StopsOf(program, outcome).Where(stop => NamesCallAtRisk(stop, outcome.Tenant)).ToList();
        foreach (var ending in stops.Select(stop => stop.Ending).Distinct().DefaultIfEmpty(Ending.MatchesModel))
            Endings[ending] = Endings.GetValueOrDefault(ending) + 1;
        if (stops.Count == 0) return difference;

        var prediction = SequentialModel.Predict(program).Single();
        var optional = stops.SelectMany(stop => stop.Roots).SelectMany(Steps.Flatten).Select(step => step.Id).ToHashSet();
        return outcome.Contents.Select(content => prediction.ComparePartial(content, optional)).FirstOrDefault(violation => violation is not null);
    }

    static IEnumerable<Stop> StopsOf(Step program, Outcome outcome)
    {
        var requests =
            from seen in outcome.Replies
            where seen.Error?.StartsWith($"{nameof(OutcomeKind.Unknown)}:", StringComparison.Ordinal) == true
            select new Stop(Ending.Unknown, [program.Flatten().Single(step => step.Id == seen.Step)], seen.Error!);
        var messages =
            from failed in outcome.Undelivered
            let received = program.Calls().Where(call => call.IsMessage() && call.Target == failed.Receiver)
            select new Stop(Ending.Undelivered, [.. received], failed.Reason);
        return requests.Concat(messages);
    }

    static bool NamesCallAtRisk(Stop stop, int tenant) => stop.Roots
        .SelectMany(AtRisk)
        .Select(call => $"{call.MethodName()} of {call.Target.Form.Kind()}/{(call with { Tenant = tenant }).Identity()} was not repeated")
        .Any(name => stop.Reason.Contains(name, StringComparison.Ordinal));

    /// <summary>Returns the calls that a second run may be unable to make.</summary>
    static IEnumerable<Step> AtRisk(Step root) => root.Calls().Where(IsUnstable).SelectMany(call => AwaitedBy(call).Prepend(call));

    /// <summary>The argument of a message commits with its turn, so it may differ.</summary>
    static bool IsUnstable(Step call) => call.Argument == Argument.Unstable && call.IsAwaited();

    void NoteReplay(LinkMessage request, LinkMessage response)
    {
        if (response.GrainReply?.Nested is not { WasReplayed: true } || request.GrainRequest?.Call is not { } call) return;
        var arguments = call.Message.ToStringUtf8();
        Replayed.UnionWith(Stable.Where(argument => arguments.Contains(Interpreter.LabelOf(argument), StringComparison.Ordinal)));
    }

    /// <summary>A reported failure, with the request or the messages that it may belong to.</summary>
    sealed record Stop(Ending Ending, Step[] Roots, string Reason);
}
