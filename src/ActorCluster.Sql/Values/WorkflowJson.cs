using System.Text.Json;
using ActorCluster.Client.Backups;
using ActorCluster.Workflows.Wire;
using Google.Protobuf;

namespace ActorCluster.Sql.Values;

/// <summary>Describes an instance of a workflow. Only the listed fields are shown, so a new field of the state cannot leak a payload.</summary>
static class WorkflowJson
{
    public const string KindPrefix = "workflow-";

    /// <summary>The collection that holds a history once it is too long for the state.</summary>
    public const string Journal = "journal";

    /// <summary>Gets a state with every member, so that the view has all columns before an instance has ended or has a key.</summary>
    public static byte[] Sample { get; } = """
        {"type":"","status":"","key":"","startedAt":"2000-01-01T00:00:00Z","statusAt":"2000-01-01T00:00:00Z","endedAt":"2000-01-01T00:00:00Z",
         "version":1,"parentType":"","parentId":""}
        """u8.ToArray();

    /// <param name="json">Receives an object.</param>
    /// <param name="kind">The instance's kind.</param>
    /// <param name="bytes">The stored state.</param>
    /// <param name="payloads">Writes the entries of the history, or null to omit all values of the application.</param>
    public static void Write(Utf8JsonWriter json, string kind, ByteString bytes, ProtobufDecoder? payloads)
    {
        var state = InstanceState.Parser.ParseFrom(bytes);
        json.WriteStartObject();
        json.WriteString("type", kind[KindPrefix.Length..]);
        json.WriteString("status", state.Status.ToString());
        json.WriteString("key", state.BusinessKey.Length == 0 ? null : state.BusinessKey);
        json.WriteString("startedAt", TimeOf(state.StartedMs));
        json.WriteString("statusAt", TimeOf(state.StatusMs));
        json.WriteString("endedAt", state.Status >= Status.Completed ? TimeOf(state.StatusMs) : null);
        json.WriteNumber("version", state.Version);
        json.WriteString("parentType", state.Parent?.Workflow);
        json.WriteString("parentId", state.Parent?.Id);
        if (payloads is not null)
        {
            json.WriteString("reason", state.Reason);
            json.WriteString("customStatus", state.CustomStatus);
            json.WriteStartArray(Journal);
            for (var entries = state.ShortJournal.CreateCodedInput(); !entries.IsAtEnd;) payloads.Write(json, Entry.Descriptor, entries.ReadBytes());
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    static string? TimeOf(long unixMs) => unixMs <= 0 ? null : BackupPoint.Format(Times.Of((ulong)unixMs));
}
