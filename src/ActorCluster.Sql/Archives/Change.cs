using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Sql.Archives;

/// <summary>One step from the rows of one point to those of another.</summary>
abstract record Change(GrainName Grain);

/// <summary>Replaces the state of a grain, or deletes it if there is none.</summary>
sealed record StateChange(GrainName Grain, GrainState? State) : Change(Grain);

/// <summary>Replaces an entry of a collection, or deletes it if it has no collection or no value.</summary>
sealed record EntryChange(GrainName Grain, ReadOnlyMemory<byte> Key, Collection? Collection, ByteString? Value) : Change(Grain);

/// <summary>Deletes the entries of a grain whose keys begin with a prefix.</summary>
sealed record EntriesDrop(GrainName Grain, ReadOnlyMemory<byte> Prefix) : Change(Grain);

/// <summary>A durable collection of one grain.</summary>
sealed record Collection(string Name, CollectionInfo Info)
{
    /// <summary>The first byte of the relative keys of entries, which is part of the storage format.</summary>
    public const byte EntryKey = 2;

    /// <summary>Gets whether an import is still writing the collection, so that no turn can see it.</summary>
    public bool IsStaged => IsStagedName(Name);

    /// <exception cref="InvalidDataException">A later release has written the collection.</exception>
    public TransferCollection Shape => field ??= CollectionShapes.Describe("", Info.Shape);

    public static bool IsStagedName(string name) => name.StartsWith(CollectionShapes.StagedPrefix, StringComparison.Ordinal);

    /// <summary>Returns the collection that a row describes, or null for any other row.</summary>
    public static Collection? Of(CollectionRow row) =>
        CollectionShapes.NameOf(row.Key) is { } name ? new(name, CollectionInfo.Parser.ParseFrom(row.Value)) : null;

    public static Collection? OwnerOf(List<Collection> collections, ReadOnlyMemory<byte> key) =>
        collections.Find(collection => key.Span.StartsWith(collection.Info.Prefix.Span));
}
