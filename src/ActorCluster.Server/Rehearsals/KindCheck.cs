using ActorCluster.Grains;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Rehearsals;

/// <summary>
/// Reads the stored data of one kind as its activations would. One grain object serves all identities, and it never gets a turn, so the only
/// application code that runs is its constructor, the migrations, and what serializers call.
/// </summary>
sealed class KindCheck
{
    readonly GrainKinds _kinds;
    readonly string _kind;
    readonly RehearsalReport _report;
    readonly GrainTurns _turns;
    readonly KindIndexes? _indexes;
    readonly ILookup<string, DeclaredCollection> _collections;

    public KindCheck(GrainKinds kinds, string kind, RehearsalReport report)
    {
        // A grain with the version 0 does not exist yet, and would drop the events of its topics unread.
        GrainTurns? turns = null;
        var stored = StoredGrain.New with { Version = 1 };
        var declared = DeclaredCollection.Of(() => (turns = new GrainTurns(kinds.Make(kind), kind, "rehearsal", Epoch.None, stored)).Grain);
        (_kinds, _kind, _report, _turns) = (kinds, kind, report, turns!);
        _collections = declared.ToLookup(collection => collection.Name, StringComparer.Ordinal);
        _indexes = KindIndexes.Of(Grain.GetType(), kind, Grain.Options.StateVersion);
    }

    public ReplicatedGrain Grain => _turns.Grain;

    public void CheckState(GrainState state)
    {
        var (identity, known) = (state.Identity, Grain.Options.StateVersion);
        CheckIdentity(identity);
        var stored = new StoredGrain(state.State, Epoch.None, Version: 1) { StateVersion = state.StateVersion };
        if (Grain.Model is NoState && !stored.State.IsEmpty) Add(RehearsalOutcome.LosesValue, identity, "The class no longer has a state");
        else if (stored.StateVersion > known) Fail(identity, $"The state has version {stored.StateVersion}, but this build has version {known}");
        else if (_kinds.CheckStored(_kind, identity, stored, formerKind: null) is not null) Fail(identity, "The built-in kind has written the state");
        else ReadState(identity, stored);
    }

    /// <summary>Returns how the class reads a stored collection, or null if its items cannot or need not be read.</summary>
    public DeclaredCollection? Open(string identity, string name, CollectionInfo stored)
    {
        if (name == EventArchive.Name) return new DeclaredCollection(name, stored.Shape, ValueCodec.Of<RaisedEvent>(Grain.GetType()));
        if (_collections[name].FirstOrDefault(declared => declared.Shape == stored.Shape) is { } matching) return matching;
        if (_collections[name].FirstOrDefault() is { } other)
            Fail(identity, $"The collection '{name}' is a {stored.Shape}, but the class declares a {other.Shape}");
        else if (name[0] != CollectionOfTurn.ReservedPrefix)
            Add(RehearsalOutcome.Unchecked, identity, $"No field or property declares the collection '{name}'. If it is renamed, its items are lost");
        return null;
    }

    public void CheckItem(string identity, DeclaredCollection collection, ByteString key, ByteString value)
    {
        try
        {
            collection.ReadKey?.Invoke(key);
            var read = collection.Values.Decode(value);
            if (collection.Name[0] == CollectionOfTurn.ReservedPrefix && read.Value is RaisedEvent raised) read = Grain.ReadEvent(raised);
            foreach (var (outcome, cause) in UndeclaredValues.Of(read, $" in the collection '{collection.Name}'")) Add(outcome, identity, cause);
            if (collection.Values is not JsonCodec json || json.TryWrite(read) is not { } rewritten) return;
            foreach (var (outcome, cause) in Conversions.Of(json.Serializer.Catalog, json.ValueType, value, rewritten))
                Add(outcome, identity, $"{cause} in the collection '{collection.Name}'");
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            Fail(identity, $"An item of the collection '{collection.Name}' cannot be read: {Causes.Of(e)}");
        }
    }

    /// <summary>Checks that the grain would accept a message or a reminder.</summary>
    public void CheckCall(string identity, GrainCall call)
    {
        // The leader starts the transaction that a method needs, and then makes the call again.
        if (RequestReader.Read(_turns, call).Failure is null or { NeedsTransaction: true }) return;
        var what = $"A {(call.Tick is null ? "pending message" : "reminder")} calls {DeploymentReports.NameOf(call.MessageType)}";
        try
        {
            // The failure has only a text, which may quote an argument. Reading again provides the exception.
            var handler = Grain.Find(call);
            handler?.Read(call.Message);
            Fail(identity, handler is null ? $"{what}, which the class lacks" : $"{what}, whose attributes do not allow that");
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            Fail(identity, $"{what} with arguments that do not match it: {Causes.Of(e)}");
        }
    }

    void CheckIdentity(string identity)
    {
        if (GrainKeys.IdentityOfKey(Grain, identity) is not { } reached)
            Add(RehearsalOutcome.Unchecked, identity, "The identity is not a key of the class, so only calls with a string reach the grain");
        else if (reached != identity)
            Add(RehearsalOutcome.LosesValue, identity, "The identity is another spelling of its key, so calls with that key reach a new grain");
    }

    void ReadState(string identity, StoredGrain stored)
    {
        string? problem = null;
        try
        {
            var migrated = Grain.Options.Read(stored, Grain).State;
            problem = "The state cannot be read";
            var copy = Grain.Model.Read(migrated);
            foreach (var (outcome, cause) in UndeclaredValues.Of(new Decoded(copy.Value, copy.Unknown))) Add(outcome, identity, cause);
            if (migrated.IsEmpty) return;
            problem = "The state cannot be stored again";
            var rewritten = Grain.Model.Store(copy.Value!);
            if (Grain.Model.JsonType is { } type)
            {
                var catalog = GrainJsonAttribute.SerializerOf(Grain.GetType(), Purpose.State).Catalog;
                foreach (var (outcome, cause) in Conversions.Of(catalog, type, migrated, rewritten)) Add(outcome, identity, cause);
            }

            problem = "The state cannot be indexed";
            _indexes?.ValuesOf(copy.Value!);
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            Fail(identity, $"{problem ?? $"The migration from state version {stored.StateVersion} fails"}: {Causes.Of(e)}");
        }
    }

    void Fail(string identity, string cause) => Add(RehearsalOutcome.Fails, identity, cause);

    void Add(RehearsalOutcome outcome, string identity, string cause) => _report.Add(outcome, _kind, identity, cause);
}
