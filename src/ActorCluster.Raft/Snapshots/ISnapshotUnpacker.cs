namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// Moves the bulk of a snapshot into files of its state machine while it arrives, so that it is written only once. Disposing it deletes those files,
/// except for the links that a saved snapshot has to them. It has one caller at a time.
/// </summary>
interface ISnapshotUnpacker : IDisposable
{
    /// <summary>Takes the next bytes of the snapshot, and writes what does not go into files to <paramref name="rest"/>.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a snapshot of this state machine.</exception>
    void Add(ReadOnlySpan<byte> content, Stream rest);

    /// <summary>Returns the state to save, once all bytes have been added.</summary>
    /// <param name="index">The index of the snapshot.</param>
    /// <param name="writeRest">Writes everything that <see cref="Add"/> has left over.</param>
    IStateSnapshot Complete(ulong index, Action<Stream> writeRest);
}
