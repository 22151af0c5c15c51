using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Validates the grains of one batch against the code of their kind, and converts them to the form that the log holds.</summary>
sealed class ImportEncoder(GrainKinds kinds, string kind)
{
    readonly StateCodec _codec = kinds.StateCodecOf(kind)!;
    readonly GrainKindOptions _options = kinds.OptionsOf(kind);
    readonly ReplicatedGrain _prototype = kinds.PrototypeOf(kind);
    readonly HashSet<string> _reported = new(StringComparer.Ordinal);
    readonly List<string> _warnings = [];

    GraphSerializer Serializer => field ??= GrainJsonAttribute.SerializerOf(_prototype.GetType(), Purpose.State);

    OrleansStates Orleans => field ??= new OrleansStates(kinds, Serializer, _prototype.Model.JsonType!, Warn);

    /// <summary>Returns the grain to store, or only its identity if it is invalid. Its verdict has the reason or the warnings.</summary>
    public TransferGrain Encode(TransferGrain given)
    {
        try
        {
            _warnings.Clear();
            var stored = Convert(given);
            if (_warnings.Count > 0) stored.Verdict = new ImportVerdict { Message = TransferSizes.Shorten(string.Join("; ", _warnings)) };
            return stored;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException && !MemoryShortage.Caused(e))
        {
            // Migrations, converters and property setters are application code, which can throw anything.
            var verdict = new ImportVerdict { Status = ImportStatus.Rejected, Message = TransferSizes.Shorten(e.Message) };
            return new TransferGrain { Identity = given.Identity, Verdict = verdict };
        }
    }

    TransferGrain Convert(TransferGrain given)
    {
        if (_options.IsWorker) throw new InvalidDataException($"the grains of kind '{kind}' are stateless workers");
        if (_options.IsSingleton && given.Identity != GrainKinds.SingletonIdentity)
            throw new InvalidDataException($"kind '{kind}' is a singleton, whose identity is '{GrainKinds.SingletonIdentity}'");
        // A rewind restores what was stored, under any spelling.
        if (given.Rewind is null && GrainKeys.IntendedIdentity(_prototype, given.Identity) is { } intended)
            throw new InvalidDataException($"the identity is another spelling of a key of kind '{kind}'; write it as '{intended}'");
        var stored = new TransferGrain { Identity = given.Identity, Step = given.Step, Staging = given.Staging, StagedItems = given.StagedItems };
        if (given.Rewind is { Deletes: true }) return stored;
        if (given.Collections.Count > 0) stored.Collections.Add(ImportRules.Collections(given.Collections));
        if (given.Step != ImportStep.Commit) return stored;

        if (given.Reminders.Count > 0) stored.Reminders.Add(ImportRules.Reminders(given.Reminders));
        foreach (var reminder in stored.Reminders.Where(reminder => _prototype.Find(reminder.MessageType) is null))
            Warn($"the kind has no method '{reminder.MessageType}', so a reminder waits for a deployment");

        stored.StateVersion = given.HasStateVersion ? given.StateVersion : _codec.StateVersion;
        stored.StateBytes = given.HasOrleansJson ? FromOrleans(given)
            : !given.HasStateJson ? given.StateBytes
            : _codec.StoresJson ? FromJson(given, stored.StateVersion)
            : _codec.FromJson(given.StateJson.Memory);
        if (RequestValidation.CheckValue("state", stored.StateBytes.Length) is { } large) throw new InvalidDataException(large.Message);
        Validate(new StoredGrain(stored.StateBytes, Epoch.None, Version: 1) { StateVersion = stored.StateVersion });
        stored.IndexValues = kinds.IndexValuesOf(kind, stored.StateBytes, stored.StateVersion);
        return stored;
    }

    /// <summary>The state is not serialized again, so that an export returns to the same bytes.</summary>
    ByteString FromJson(TransferGrain given, uint stateVersion)
    {
        // Only the kind's migration knows what the members of an older state mean.
        if (stateVersion != _codec.StateVersion || given.StateJson.IsEmpty) return given.StateJson;
        var editable = new EditableJson(Serializer.Catalog, _prototype.Model.JsonType!);
        if (given.Rewind is null) editable.CheckSpelling(given.StateJson.Memory);
        var stored = editable.ToStored(given.StateJson.Memory, _ => given.AllowsNull, "give it a value, or use allow-null");
        return UnsafeByteOperations.UnsafeWrap(stored);
    }

    ByteString FromOrleans(TransferGrain given) => _codec.StoresJson
        ? UnsafeByteOperations.UnsafeWrap(Orleans.Convert(given))
        : throw new InvalidDataException($"kind '{kind}' stores protobuf, but a state from Orleans needs a Grain<TState>");

    void Validate(StoredGrain stored)
    {
        if (_prototype.Model.JsonType is not { } type || _options.Read(stored, _prototype).State is not { IsEmpty: false } migrated)
        {
            _codec.Read(stored);
            return;
        }

        var (state, unknown) = Serializer.Decode(type, migrated.Memory);
        if (state is null) throw new InvalidDataException("the state is null; omit it to import a grain with a new state");
        if (unknown is not null) WarnOfUnknown(unknown.Root, []);
    }

    /// <summary>Another version of the application may have stored such a property, so it is not an error.</summary>
    void WarnOfUnknown(Origin origin, HashSet<Origin> seen)
    {
        if (origin.Value is not { } value || !seen.Add(origin)) return;
        foreach (var (name, _) in origin.Unknown ?? [])
            Warn($"{TypeNames.Display(value.GetType())} has no property '{name}', so the grain keeps its value but cannot read it");
        foreach (var child in origin.Children) WarnOfUnknown(child, seen);
    }

    void Warn(string text)
    {
        if (_reported.Count < TransferLimits.Messages && _reported.Add(text)) _warnings.Add(text);
    }
}
