using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql.Archives;
using ActorCluster.Workflows.Wire;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Sql.Values;

/// <summary>Decides what is mirrored, and converts stored states and entries to JSON. It has one caller at a time.</summary>
sealed class ValueFormats
{
    const string EventsPrefix = "events:";

    static readonly string[] RuntimeKinds = ["topic", "topic-shard", "topic-catalog", "signalr", "workflows-limit"];

    readonly Dictionary<string, (MessageDescriptor Message, bool IsEventLog)> _types = new(StringComparer.Ordinal);
    readonly HashSet<string> _kinds;
    readonly bool _hasPayloads;
    readonly ProtobufDecoder _protobuf;

    /// <exception cref="SqlMirrorException">A type is unknown.</exception>
    public ValueFormats(SqlMirrorOptions options)
    {
        var registry = TypeRegistry.FromFiles(options.ProtobufFiles);
        (_kinds, _hasPayloads, _protobuf) = (new(options.Kinds, StringComparer.Ordinal), options.WorkflowPayloads, new(registry));
        _types["counter"] = (CounterState.Descriptor, false);
        foreach (var (owner, type) in options.ProtobufTypes)
        {
            var isEventLog = type.StartsWith(EventsPrefix, StringComparison.Ordinal);
            var name = isEventLog ? type[EventsPrefix.Length..] : type;
            var message = registry.Find(name) ?? throw new SqlMirrorException(
                $"the protobuf files have no message '{name}' for '{owner}'; expected a full name, such as shop.CartState");
            _types[owner] = (message, isEventLog);
        }

        var settings = JsonSerializer.SerializeToUtf8Bytes<object[]>(
        [
            _kinds.Order(StringComparer.Ordinal),
            _hasPayloads,
            new SortedDictionary<string, string>(options.ProtobufTypes, StringComparer.Ordinal),
            FilesOf(options.ProtobufFiles).Select(file => file.SerializedData.ToBase64()).Order(StringComparer.Ordinal),

            // A database whose views show stored values lacks this text, so a full load converts it. Releases up to 0.8.0 have written those.
            "TypedViews",
        ]);
        Fingerprint = Convert.ToHexStringLower(SHA256.HashData(settings));
    }

    /// <summary>Gets a text that changes with the settings that decide the rows.</summary>
    public string Fingerprint { get; }

    public IReadOnlyCollection<string> NamedKinds => _kinds;

    /// <summary>Returns why a kind is not mirrored, or null if it is.</summary>
    public string? WhyOmitted(string kind) =>
        _kinds.Count > 0 ? (_kinds.Contains(kind) ? null : "it is not mirrored, because it is not selected")
        : RuntimeKinds.Contains(kind, StringComparer.Ordinal) ? "it is not mirrored, because it belongs to the runtime"
        : null;

    /// <summary>Returns whether a schema describes rows that are mirrored. That of a workflow describes the data of its engine.</summary>
    public bool Uses(KindSchema schema) => WhyOmitted(schema.Kind) is null && (schema.State is not null || !MayBeWorkflow(schema.Kind));

    /// <summary>Returns whether a collection belongs to the engine of a workflow, or holds payloads that were not requested.</summary>
    public bool Omits(string kind, Collection collection) => MayBeWorkflow(kind) && collection.Name switch
    {
        WorkflowJson.Journal => collection.Shape.IsProtobuf && !_hasPayloads,
        "pending" or "stopping" or "signals" or "requests" or "updates" or "permits" or "checkpoints" => collection.Shape.IsProtobuf,
        "finished" => true,
        _ => false,
    };

    public bool IsWorkflow(string kind, ByteString state) => MayBeWorkflow(kind) && !IsJson(state);

    /// <summary>Returns a state as JSON, which is empty for an empty state, or null if it is protobuf of an unknown type.</summary>
    public ReadOnlyMemory<byte>? StateOf(string kind, ByteString state)
    {
        if (IsJson(state)) return Trimmed(state);
        if (_types.TryGetValue(kind, out var type))
            return Written(json => WriteMessage(json, type.Message, type.IsEventLog, state));
        if (state.IsEmpty) return ReadOnlyMemory<byte>.Empty;
        if (MayBeWorkflow(kind)) return Written(json => WorkflowJson.Write(json, kind, state, _hasPayloads ? _protobuf : null));
        return null;
    }

    /// <summary>Returns the value of an entry as JSON, or null if it is protobuf of an unknown type.</summary>
    public ReadOnlyMemory<byte>? EntryOf(string kind, Collection collection, ByteString value)
    {
        if (!collection.Shape.IsProtobuf) return Trimmed(value);
        if (collection.Name is "$journal" or "$events") return Written(json => WriteEvent(json, RaisedEvent.Parser.ParseFrom(value)));
        if (_types.TryGetValue($"{kind}/{collection.Name}", out var type)) return Written(json => _protobuf.Write(json, type.Message, value));
        if (MayBeWorkflow(kind) && collection.Name == WorkflowJson.Journal) return Written(json => _protobuf.Write(json, Entry.Descriptor, value));
        return null;
    }

    /// <summary>These two bytes would begin a group in protobuf, which proto3 does not have.</summary>
    static bool IsJson(ByteString state) => state.Span is [(byte)'{' or (byte)'[', ..];

    /// <summary>The serializer's notes can follow a value as whitespace.</summary>
    static ReadOnlyMemory<byte> Trimmed(ByteString json) => json.Memory.TrimEnd(" \t\r\n"u8);

    static IEnumerable<FileDescriptor> FilesOf(IEnumerable<FileDescriptor> files)
    {
        var found = new HashSet<FileDescriptor>();
        var pending = new Stack<FileDescriptor>(files);
        while (pending.TryPop(out var file))
        {
            if (!found.Add(file)) continue;
            foreach (var imported in file.Dependencies) pending.Push(imported);
        }

        return found;
    }

    static ReadOnlyMemory<byte> Written(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) write(json);
        return buffer.WrittenSpan.ToArray();
    }

    bool MayBeWorkflow(string kind) => kind.StartsWith(WorkflowJson.KindPrefix, StringComparison.Ordinal) && !_types.ContainsKey(kind);

    /// <summary>Only the application's code can apply events, so the mirror shows the snapshot and the events around it.</summary>
    void WriteMessage(Utf8JsonWriter json, MessageDescriptor type, bool isEventLog, ByteString bytes)
    {
        if (!isEventLog)
        {
            _protobuf.Write(json, type, bytes);
            return;
        }

        var log = EventLog.Parser.ParseFrom(bytes);
        json.WriteStartObject();
        json.WritePropertyName("snapshot");
        _protobuf.Write(json, type, log.State);
        json.WriteNumber("snapshotPosition", log.Position);
        foreach (var (name, events) in new[] { ("eventsInSnapshot", log.Folded), ("events", log.Events) })
        {
            json.WriteStartArray(name);
            foreach (var raised in events) WriteEvent(json, raised);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    void WriteEvent(Utf8JsonWriter json, RaisedEvent raised)
    {
        json.WriteStartObject();
        json.WriteString("at", BackupPoint.Format(Times.Of(raised.AtMs)));
        if (raised.Type.Length > 0) json.WriteString("type", raised.Type);
        json.WritePropertyName("event");
        // An event without a type is JSON, which is validated with the whole row.
        if (raised.Type.Length > 0) _protobuf.Write(json, raised.Type, raised.Event);
        else json.WriteRawValue(raised.Event.IsEmpty ? "null"u8 : Trimmed(raised.Event).Span, skipInputValidation: true);
        json.WriteEndObject();
    }
}
