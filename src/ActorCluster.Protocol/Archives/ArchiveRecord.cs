using Google.Protobuf;

namespace ActorCluster.Protocol.Backup;

/// <summary>
/// The first byte of a record's key. A restore imports the sections in this order. The values of a section are serialized messages of one type, so
/// concatenating them yields a piece of a snapshot. The numbers are part of the archive format.
/// </summary>
enum ArchiveSection : byte
{
    /// <summary>Marks data that is not archived, because a restore derives or discards it.</summary>
    None = 0,

    // The values are PartitionSnapshot messages.
    Header = 1,
    Leases = 2,
    Keys = 3,
    LeasedKeys = 4,

    // The values are GrainStates messages.
    Grains = 5,
    Collections = 6,
    Messages = 7,
    DeadLetters = 8,
    GrainLocks = 9,

    // The values are TableRows messages.
    Tables = 10,
}

/// <summary>One entry of a layer, which replaces the entries with the same key in all older layers.</summary>
/// <param name="Key">The section, followed by the key within it.</param>
/// <param name="Value">The value, or null if the entry was deleted.</param>
/// <param name="DropsPrefix">Whether it also deletes the entries of older layers whose keys begin with its key.</param>
readonly record struct ArchiveRecord(byte[] Key, ByteString? Value, bool DropsPrefix = false)
{
    public static Comparer<byte[]> KeyOrder { get; } = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    public ArchiveSection Section => (ArchiveSection)Key[0];

    public static ArchiveRecord Of(ArchiveSection section, ReadOnlySpan<byte> key, IMessage? value) =>
        new([(byte)section, .. key], value?.ToByteString());

    /// <summary>Returns the first record of a section that every layer contains in full.</summary>
    public static ArchiveRecord Replacing(ArchiveSection section, IMessage? value = null) => Of(section, [], value) with { DropsPrefix = true };
}
