using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Runs a kind's <see cref="StateCodec"/> on a node that has the kind, because a partition's leader may lack it.</summary>
sealed class StateConversions(NodeContext node, GrainKinds kinds, KindHosts hosts)
{
    static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(1);

    /// <summary>Conversions run application code, which must not run on the thread that reads a link.</summary>
    public void Serve(LinkHandlers handlers) =>
        handlers.Answer(LinkMessage.ContentOneofCase.ConvertState, async (_, message) =>
        {
            await node.Scheduler.YieldAsync();
            return Convert(message.ConvertState);
        });

    /// <summary>Converts a stored state to JSON or, if there is a replacement, converts that to the bytes to store.</summary>
    public async ValueTask<(ConvertedState? State, Failure? Failure)> ConvertAsync(
        string kind, StoredGrain stored, ReplaceState? replacement, CancellationToken ct, bool enumNames = false)
    {
        var (reply, failure) = await AskAsync(stored.StateVersion);
        // After a rollback, no node knows the stored version. An older node explains that, and can still replace the state.
        if (failure?.Code == ErrorCode.UnknownKind && stored.StateVersion > 0) (reply, failure) = await AskAsync(0);
        return (reply?.ConvertedState, failure is null ? null : Failures.NotExecuted(failure.Code, failure.Message));

        ValueTask<(LinkMessage?, Failure?)> AskAsync(uint stateVersion)
        {
            var request = new ConvertState { Kind = kind, State = stored.State, StateVersion = stored.StateVersion, Version = stored.Version };
            (request.Replace, request.EnumNames) = (replacement, enumNames);
            var timeout = node.Options.RequestTimeout;

            // A reader can do without the code, for example while the application has scaled to zero, so it does not wait until its deadline.
            var patience = replacement is null && ReadPatience < timeout ? ReadPatience : timeout;
            return hosts.AskAsync(kind, new LinkMessage { ConvertState = request }, timeout, patience, ct, stateVersion);
        }
    }

    LinkMessage Convert(ConvertState request)
    {
        if (kinds.StateCodecOf(request.Kind) is not { } codec || kinds.OptionsOf(request.Kind).IsWorker)
            return new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.UnknownKind, $"kind '{request.Kind}' has no replicated state") };
        var stored = new StoredGrain(request.State, Epoch.None, request.Version) { StateVersion = request.StateVersion };
        try
        {
            if (request.Replace is not { } replace)
                return new() { ConvertedState = new() { Result = request.EnumNames ? codec.ToJsonWithEnumNames(stored) : codec.ToJson(stored) } };
            var state = codec.FromJson(replace.Json.Memory, replace.AllowUnknown, stored);
            return new LinkMessage
            {
                ConvertedState = new()
                {
                    Result = state,
                    StateVersion = codec.StateVersion,
                    IndexValues = kinds.IndexValuesOf(request.Kind, state, codec.StateVersion),
                    DependsOnVersion = codec.DependsOnEvents(replace.AllowUnknown),
                },
            };
        }
        catch (Exception e) when (MemoryShortage.Caused(e))
        {
            return new LinkMessage { Failure = MemoryShortage.FailureOf($"convert a state of kind '{request.Kind}'") };
        }
        catch (InvalidDataException e)
        {
            var reason = e.Message[..Math.Min(e.Message.Length, GrainLimits.FailureTextLength)];
            return new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, $"invalid state of kind '{request.Kind}': {reason}") };
        }
    }
}
