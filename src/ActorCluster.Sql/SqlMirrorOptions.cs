using Google.Protobuf.Reflection;
using Npgsql;

namespace ActorCluster.Sql;

/// <summary>The settings of a <see cref="SqlMirror"/>. After a change of the kinds, the types or the payloads, it writes all rows again.</summary>
public sealed class SqlMirrorOptions
{
    /// <summary>Gets or sets the location of the continuous backup, which is the cluster's setting <c>BackupTo</c>.</summary>
    public string From { get; set; } = "";

    /// <summary>Gets or sets the path of the key file if the backup is encrypted, as in the cluster's setting <c>BackupKey</c>.</summary>
    public string? BackupKey { get; set; }

    /// <summary>Gets or sets the database: the path of a SQLite file, or the URL or connection string of a PostgreSQL database.</summary>
    public string To { get; set; } = "";

    /// <summary>
    /// Gets or sets a PostgreSQL database instead of <see cref="To"/>, for example with credentials that rotate. The mirror keeps one of its
    /// connections open, and does not dispose it.
    /// </summary>
    public NpgsqlDataSource? DataSource { get; set; }

    /// <summary>Gets the indexes that the mirror maintains, such as <c>order=placed_at</c> or <c>order=customer,placed_at</c>.</summary>
    public IList<string> Indexes { get; } = [];

    /// <summary>Gets the kinds to mirror. If there are none, all kinds of the application are mirrored.</summary>
    public IList<string> Kinds { get; } = [];

    /// <summary>Gets or sets whether the histories of workflows are mirrored, with their inputs, results and errors.</summary>
    public bool WorkflowPayloads { get; set; }

    /// <summary>Gets the files that define the messages of <see cref="ProtobufTypes"/>, and those of protobuf events.</summary>
    public IList<FileDescriptor> ProtobufFiles { get; } = [];

    /// <summary>
    /// Gets the full names of protobuf messages, by <c>KIND</c> for states and by <c>KIND/COLLECTION</c> for the values of a collection. The
    /// state of an event-sourced kind has the prefix <c>events:</c>. A protobuf value without a type is NULL.
    /// </summary>
    public IDictionary<string, string> ProtobufTypes { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets or sets how often the archive is checked for a new point. The default is 1 second.</summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets or sets the lag above which the mirror reports a problem. The default is 1 minute.</summary>
    public TimeSpan MaxLag { get; set; } = TimeSpan.FromMinutes(1);
}
