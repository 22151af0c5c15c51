using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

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
        string kind, StoredGrain stored, ReplaceState? replacement, CancellationToken ct, InspectGrain? inspect = null, string identity = "")
    {
        var (reply, failure) = await AskAsync(stored.StateVersion);
        // After a rollback, no node knows the stored version. An older node explains that, and can still replace the state.
        if (failure?.Code == ErrorCode.UnknownKind && stored.StateVersion > 0) (reply, failure) = await AskAsync(0);
        return (reply?.ConvertedState, failure is null ? null : Failures.NotExecuted(failure.Code, failure.Message));

        ValueTask<(LinkMessage?, Failure?)> AskAsync(uint stateVersion)
        {
            var request = RequestOf(kind, stored);
            (request.Replace, request.EnumNames, request.ForReader) = (replacement, inspect?.EnumNames == true, inspect?.ForReader == true);
            if (stored.Version == 0) request.NewIdentity = identity;
            var timeout = node.Options.RequestTimeout;

            // A reader can do without the code, for example while the application has scaled to zero, so it does not wait until its deadline.
            var patience = replacement is null && ReadPatience < timeout ? ReadPatience : timeout;
            return hosts.AskAsync(kind, new LinkMessage { ConvertState = request }, timeout, patience, ct, stateVersion);
        }
    }

    /// <summary>Returns the state version of a kind. While builds disagree, a migrated state would exclude the nodes of the older one.</summary>
    public (uint Version, Failure? Failure) StateVersionOf(string kind)
    {
        var running = hosts.Catalog.RunningBuilds.Select(build => build.Find(kind)?.Manifest).OfType<KindManifest>().ToList();
        return (running.Count > 0 ? running : hosts.ManifestsOf(kind)).Select(manifest => manifest.StateVersion).Distinct().ToList() switch
        {
            [var version] => (version, null),
            [] => (0, hosts.IsKnown(kind) ? null : GrainInspector.UnknownKind(kind)),
            _ => (0, Failures.NotExecuted(ErrorCode.Conflict, $"the nodes have several state versions of kind '{kind}'; finish the deployment")),
        };
    }

    /// <summary>Migrates a stored state to the application's version, or to the one in which it is kept, and returns the bytes to store.</summary>
    public async ValueTask<(ConvertedState? State, Failure? Failure)> MigrateAsync(
        string kind, StoredGrain stored, uint version, CancellationToken ct)
    {
        var request = new LinkMessage { ConvertState = RequestOf(kind, stored) };
        request.ConvertState.Migrate = true;
        var (reply, failure) = await hosts.AskAsync(kind, request, node.Options.RequestTimeout, node.Options.RequestTimeout, ct, version);
        if (failure is not null) return (null, Failures.NotExecuted(failure.Code, failure.Message));

        // During a deployment, the node may have migrated the state to another version.
        return reply!.ConvertedState.StateVersion == Math.Min(version, stored.KeptVersion ?? version)
            ? (reply.ConvertedState, null)
            : (null, Failures.NotExecuted(ErrorCode.Conflict, $"a node of kind '{kind}' runs another version; finish the deployment"));
    }

    static ConvertState RequestOf(string kind, StoredGrain stored)
    {
        var request = new ConvertState { Kind = kind, State = stored.State, StateVersion = stored.StateVersion, Version = stored.Version };
        if (stored.KeptVersion is { } kept) request.KeptVersion = kept;
        return request;
    }

    LinkMessage Convert(ConvertState request)
    {
        if (kinds.StateCodecOf(request.Kind) is not { } codec || kinds.OptionsOf(request.Kind).IsWorker)
            return new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.UnknownKind, $"kind '{request.Kind}' has no replicated state") };
        if (request.NewIdentity.Length > 0 && GrainKeys.IntendedIdentity(kinds.PrototypeOf(request.Kind), request.NewIdentity) is { } intended)
            return new LinkMessage { Failure = Turns.RequestReader.Misspelled(request.Kind, request.NewIdentity, intended) };
        var stored = new StoredGrain(request.State, Epoch.None, request.Version) { StateVersion = request.StateVersion };
        try
        {
            if (request is { Replace: null, Migrate: false })
            {
                var shown = request.ForReader ? codec.ForReader(stored) : null;
                var json = request.EnumNames ? codec.ToJsonWithEnumNames(shown ?? stored) : codec.ToJson(shown ?? stored);
                return new() { ConvertedState = new() { Result = json, ShownState = shown?.State ?? ByteString.Empty } };
            }

            // Without a grain, the request only asks whether the kind can be converted back.
            if (request is { Migrate: true, Version: 0, HasKeptVersion: true })
            {
                kinds.OptionsOf(request.Kind).StepsBackTo(request.KeptVersion);
                return new() { ConvertedState = new() { StateVersion = Math.Min(request.KeptVersion, codec.StateVersion) } };
            }

            var state = request.Replace is { } replace ? codec.FromJson(replace.Json.Memory, replace.AllowUnknown, stored) : codec.Migrate(stored);
            var version = request.HasKeptVersion ? Math.Min(request.KeptVersion, codec.StateVersion) : codec.StateVersion;
            if (version < codec.StateVersion) state = codec.Revert(state, version);
            return new LinkMessage
            {
                ConvertedState = new()
                {
                    Result = state,
                    StateVersion = version,
                    IndexValues = kinds.IndexValuesOf(request.Kind, state, version),
                    DependsOnVersion = request.Replace is null || codec.DependsOnEvents(request.Replace.AllowUnknown),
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
