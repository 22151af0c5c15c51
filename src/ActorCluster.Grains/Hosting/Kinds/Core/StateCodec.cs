using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Converts the stored states of one kind to JSON and back. Migrations, converters and property setters are application code, so whatever they throw
/// becomes an <see cref="InvalidDataException"/>, except for a <see cref="MemoryShortage"/>. This class is thread-safe.
/// </summary>
/// <param name="prototype">The instance that was created when the kind was registered. No other grain is constructed.</param>
/// <param name="options">The kind's options.</param>
/// <param name="types">The messages that a protobuf <c>Any</c> may hold.</param>
sealed class StateCodec(ReplicatedGrain prototype, GrainKindOptions options, TypeRegistry types)
{
    /// <summary>The maximum nesting depth of JSON that is shown. The state's own serializer may allow less.</summary>
    const int MaxDepth = 512;

    const int MaxNamesInError = 5;

    /// <summary>Gets the schema version of the results of <see cref="FromJson"/>.</summary>
    public uint StateVersion => options.StateVersion;

    /// <summary>Gets whether the kind stores JSON instead of protobuf.</summary>
    public bool StoresJson => prototype.Model.IsJson;

    static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    bool HidesParts => !StoresJson && Read(StoredGrain.New) is IPartlyHiddenState;

    GraphSerializer Serializer => field ??= GrainJsonAttribute.SerializerOf(prototype.GetType(), Purpose.State);

    EditableJson Editable => new(Serializer.Catalog, prototype.Model.JsonType!);

    /// <summary>Returns the bytes without trailing whitespace if they are well-formed JSON, and otherwise null.</summary>
    public static ByteString? AsJson(ByteString bytes)
    {
        if (!Utf8.IsValid(bytes.Span)) return null;
        try
        {
            var reader = new Utf8JsonReader(bytes.Span, new JsonReaderOptions { MaxDepth = MaxDepth });
            while (reader.Read()) reader.Skip();
            return Trimmed(bytes);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns whether the result of <see cref="FromJson"/> is valid only as long as the grain raises no further event.</summary>
    public bool DependsOnEvents(bool allowUnknown) => prototype.Model.IsEventSourced || (prototype.HasJournal && !allowUnknown);

    /// <summary>Migrates and deserializes a stored state.</summary>
    /// <exception cref="InvalidDataException">The kind cannot read the state.</exception>
    public object Read(StoredGrain stored) => Guarded(() => prototype.Model.Show(options.Read(stored, prototype).State));

    /// <summary>Returns the part of a stored state that the reader role may see, or null if that is all of it.</summary>
    /// <exception cref="InvalidDataException">The kind cannot read the state.</exception>
    public StoredGrain? ForReader(StoredGrain stored) => HidesParts && Read(stored) is IPartlyHiddenState state
        ? new StoredGrain(state.ForReader().ToByteString(), Epoch.None, stored.Version) { StateVersion = StateVersion }
        : null;

    /// <summary>Returns the bytes that an activation would begin with.</summary>
    /// <exception cref="InvalidDataException">The kind cannot read the state, or cannot store the result.</exception>
    public ByteString Migrate(StoredGrain stored) => Guarded(() =>
    {
        var bytes = options.Read(stored, prototype).State;
        prototype.Model.Show(bytes);
        return RequestValidation.CheckValue("state", bytes.Length) is { } large ? throw new InvalidDataException(large.Message) : bytes;
    });

    /// <summary>Converts the bytes of the current version back to an earlier one.</summary>
    /// <exception cref="InvalidDataException">The kind cannot convert the state, or cannot store or read the result.</exception>
    public ByteString Revert(ByteString state, uint version) => Guarded(() =>
    {
        var bytes = options.Revert(state, version, prototype);
        Read(new StoredGrain(bytes, Epoch.None, Version: 1) { StateVersion = version });
        return RequestValidation.CheckValue("state", bytes.Length) is { } large ? throw new InvalidDataException(large.Message) : bytes;
    });

    /// <summary>Migrates a stored state and returns it as JSON. A protobuf state uses protobuf's standard mapping.</summary>
    /// <exception cref="InvalidDataException">The kind cannot read the state.</exception>
    public ByteString ToJson(StoredGrain stored) => Guarded(() =>
    {
        var bytes = options.Read(stored, prototype).State;
        var state = prototype.Model.Show(bytes);
        if (StoresJson) return Trimmed(bytes.IsEmpty ? prototype.Model.Store(state) : bytes);
        var settings = JsonFormatter.Settings.Default.WithFormatDefaultValues(true).WithTypeRegistry(types);
        return ByteString.CopyFromUtf8(new JsonFormatter(settings).Format((IMessage)state));
    });

    /// <summary>Returns the result of <see cref="ToJson"/> with the names of enums, unless it would be too large to be sent back.</summary>
    /// <exception cref="InvalidDataException">The kind cannot read the state.</exception>
    public ByteString ToJsonWithEnumNames(StoredGrain stored) => Guarded(() =>
    {
        var json = ToJson(stored);
        var named = StoresJson ? Editable.WithEnumNames(json.Memory) : json.Memory;
        return named.Length <= Protocol.Limits.MaxValueBytes ? UnsafeByteOperations.UnsafeWrap(named) : json;
    });

    /// <summary>Validates JSON against the state's type and returns the bytes to store.</summary>
    /// <param name="json">The state in UTF-8.</param>
    /// <param name="allowUnknown">
    /// Whether a JSON state may gain properties that its type does not declare, and whether the replaced state may lose data that JSON does not show.
    /// </param>
    /// <param name="replaced">The state that the result replaces, if any. It need not be readable.</param>
    /// <exception cref="InvalidDataException">The JSON is not a valid state of the kind.</exception>
    public ByteString FromJson(ReadOnlyMemory<byte> json, bool allowUnknown = false, StoredGrain? replaced = null) => Guarded(() =>
    {
        if (!Utf8.IsValid(json.Span)) throw new InvalidDataException("the state is not valid UTF-8");
        using (var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth, AllowDuplicateProperties = false }))
            if (document.RootElement.ValueKind == JsonValueKind.Null) throw new InvalidDataException("the state is null; expected an object");

        if (!allowUnknown && prototype.HasJournal && replaced is { Version: > 0 })
            throw new InvalidDataException(
                "the state results from the grain's events, which a new state would contradict; raise a correcting event, or use allow-unknown");
        var readable = ReadableBytesOf(replaced, mayLoseData: allowUnknown);
        if (!allowUnknown && readable is not null && HasHiddenData(readable))
            throw new InvalidDataException(
                "the stored state has data that JSON does not show, such as events or another version's fields; use allow-unknown to discard it");
        var bytes = prototype.Model.JsonType is { } type ? JsonState(type, json, allowUnknown, readable) : ProtobufState(json, replaced);
        return RequestValidation.CheckValue("state", bytes.Length) is { } large ? throw new InvalidDataException(large.Message) : bytes;
    });

    ByteString JsonState(Type type, ReadOnlyMemory<byte> json, bool allowUnknown, ByteString? replaced)
    {
        // A null that the application itself stored must not prevent an edit of another member.
        var storedNulls = replaced is null ? [] : Editable.MembersWithNull(replaced.Memory);
        var state = Serializer.Decode(type, Editable.ToStored(json, storedNulls.Contains, "give it a value"));
        if (!allowUnknown && state.Unknown is { } unknown)
        {
            // A property that another version of the application stored is not a typing mistake.
            var stored = replaced is null ? null : Serializer.Decode(type, replaced.Memory).Unknown;
            if (JsonCodec.NamesIn(unknown).Except(JsonCodec.NamesIn(stored), StringComparer.Ordinal).Take(MaxNamesInError).ToList() is [_, ..] names)
                throw new InvalidDataException(
                    $"{TypeNames.Display(type)} has no property '{string.Join("', '", names)}'; check its spelling and case, or use allow-unknown");
        }

        Editable.CheckComplete(json, replaced?.Memory);
        var encoded = Serializer.Encode(type, state.Value, state.Unknown);
        Serializer.Verify(encoded, encoded.Json);
        return UnsafeByteOperations.UnsafeWrap(encoded.Json);
    }

    ByteString ProtobufState(ReadOnlyMemory<byte> json, StoredGrain? replaced)
    {
        var descriptor = ((IMessage)prototype.Model.Show(ByteString.Empty)).Descriptor;
        var state = new JsonParser(JsonParser.Settings.Default.WithTypeRegistry(types)).Parse(Encoding.UTF8.GetString(json.Span), descriptor);
        return prototype.Model.Store(state, replaced?.State ?? ByteString.Empty);
    }

    /// <summary>Returns the migrated bytes of a state, or null if it is empty or unreadable.</summary>
    ByteString? ReadableBytesOf(StoredGrain? stored, bool mayLoseData)
    {
        if (stored is not { State.IsEmpty: false } grain) return null;
        try
        {
            var bytes = options.Read(grain, prototype).State;
            prototype.Model.Show(bytes);
            return bytes.IsEmpty ? null : bytes;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException && (mayLoseData || !MemoryShortage.Caused(e)))
        {
            // Replacing an unreadable state is the purpose of a repair. Without memory, the state may be readable and have hidden data.
            return null;
        }
    }

    bool HasHiddenData(ByteString bytes)
    {
        if (StoresJson)
        {
            using var trailer = WhitespaceTrailer.Read(bytes.Span);
            return trailer is not null;
        }

        // A migration leaves only folded events, which still belong to the history.
        if (prototype.Model.IsEventSourced && EventLog.Parser.ParseFrom(bytes) is { Events.Count: > 0 } or { Folded.Count: > 0 }) return true;
        return ProtobufCodec.HasUnknownFields((IMessage)prototype.Model.Show(bytes));
    }

    static ByteString Trimmed(ByteString json) => UnsafeByteOperations.UnsafeWrap(json.Memory.TrimEnd(Whitespace));

    static T Guarded<T>(Func<T> convert)
    {
        try
        {
            return convert();
        }
        catch (Exception e) when (e is not (InvalidDataException or Raft.InvariantViolationException) && !MemoryShortage.Caused(e))
        {
            throw new InvalidDataException(e.Message, e);
        }
    }
}
