using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>The state that a split gives to the new partition from one part, in two equivalent forms.</summary>
/// <param name="Chunks">The state as <see cref="IPartitionPart.Divide"/> returns it.</param>
/// <param name="Patch">
/// What turns the part's rows before the split into the same state, apart from leftovers of the other half. Null if the part cannot share its rows.
/// </param>
sealed record DividedPart(IEnumerable<ByteString> Chunks, RowPatch? Patch = null);
