namespace ActorCluster.Sql.Databases;

/// <summary>A row of a kind's tables. Empty JSON is stored as NULL.</summary>
/// <param name="Identity">The identity of the grain.</param>
/// <param name="EntryId">The stored key of an entry, or empty for a state.</param>
/// <param name="Json">The state or the value.</param>
abstract record Row(string Identity, byte[] EntryId, ReadOnlyMemory<byte> Json);

sealed record GrainRow(string Identity, DateTimeOffset? ChangedAt, long Version, long StateVersion, ReadOnlyMemory<byte> Json)
    : Row(Identity, [], Json)
{
    public const string Columns = "identity, changed_at, version, state_version, state";
}

sealed record EntryRow(string Identity, byte[] EntryId, string Collection, string? Key, long? Position, ReadOnlyMemory<byte> Json)
    : Row(Identity, EntryId, Json)
{
    public const string Columns = "identity, collection, key_text, position, value_json, entry_id";
}

/// <summary>The rows of a grain whose entry IDs are at least <paramref name="From"/> and below <paramref name="To"/>.</summary>
readonly record struct RowRange(string Identity, byte[] From, byte[] To)
{
    public static RowRange OfRow(string identity, byte[] entryId) => new(identity, entryId, [.. entryId, 0]);

    /// <summary>The last byte of a collection's prefix is below 128, so it can be incremented.</summary>
    public static RowRange OfPrefix(string identity, ReadOnlySpan<byte> prefix) =>
        new(identity, prefix.ToArray(), [.. prefix[..^1], (byte)(prefix[^1] + 1)]);
}
