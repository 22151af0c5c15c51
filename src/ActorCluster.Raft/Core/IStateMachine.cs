using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft;

/// <summary>
/// The state machine that a Raft group replicates. It has one caller at a time. The applied index is an atomic part of the state: a snapshot is "the
/// state after entry n", never a state and an index stored separately.
/// </summary>
interface IStateMachine
{
    /// <summary>Gets the index of the last applied entry, or 0 before the first one.</summary>
    ulong AppliedIndex { get; }

    /// <summary>
    /// Applies a committed entry. Called once per entry, in log order, for every kind of entry; a no-op or configuration entry only advances
    /// <see cref="AppliedIndex"/>. The result must be a pure function of the log: it must not depend on a clock or randomness, and must not reject an
    /// entry for local reasons.
    /// </summary>
    /// <returns>The result for the proposer, or null.</returns>
    object? Apply(Entry entry);

    /// <summary>
    /// Captures a consistent view of the current state. Capturing must be cheap; the view is serialized while further entries are applied.
    /// </summary>
    IStateSnapshot Capture();

    /// <summary>
    /// Works like <see cref="Capture"/>, but for a snapshot in this node's own store, which may keep large data in separate files (see
    /// <see cref="IStateInFiles"/>). <see cref="EndKeeping"/> is called before the next call to this method.
    /// </summary>
    IStateSnapshot CaptureToKeep() => Capture();

    /// <summary>Called when the snapshot started by <see cref="CaptureToKeep"/> has been saved or abandoned.</summary>
    void EndKeeping()
    {
    }

    /// <summary>Gets whether a requested snapshot is useful even without a new entry, because it frees memory or disk space.</summary>
    internal bool NeedsSnapshot => false;

    /// <summary>Gets whether a snapshot is required because the log and the last snapshot hold erased data.</summary>
    internal bool MustPurge => false;

    /// <summary>Removes a batch of the dead data that such a snapshot must not hold, and returns whether none remains.</summary>
    internal bool TryPreparePurge() => true;

    /// <summary>Called when the last capture is a durable snapshot, and the log has released the entries that it covers.</summary>
    internal void OnSnapshotDurable()
    {
    }

    /// <summary>Gets whether a snapshot would cost much more now than shortly afterward.</summary>
    internal bool DefersSnapshot => false;

    /// <summary>
    /// Reads a snapshot into a new state, separate from the current one. May run on another thread while the state machine serves reads. No entries
    /// are applied in the meantime.
    /// </summary>
    /// <returns>
    /// An action that replaces the whole state, including the applied index, with the new one. The action must be fast, and the state machine's
    /// single caller runs it.
    /// </returns>
    /// <exception cref="System.IO.InvalidDataException">The stream is not a snapshot of this state machine. Nothing was changed.</exception>
    Action Prepare(Stream snapshot);

    /// <summary>
    /// Works like <see cref="Prepare(Stream)"/>, for a snapshot written by <see cref="IStateInFiles.Save"/>. Does not modify the files.
    /// </summary>
    /// <returns>
    /// The action that replaces the state, or null if this state machine does not use such files and needs the whole snapshot as one stream.
    /// </returns>
    /// <exception cref="Storage.FilesDamagedException">The files cannot be read. Nothing was changed.</exception>
    Action? Prepare(Stream content, SnapshotFolders files) => null;
}

/// <summary>The result of applying an entry that holds several commands. Each counts as an entry toward the next snapshot.</summary>
interface IBatchResult
{
    /// <summary>Gets the number of commands.</summary>
    int Commands { get; }
}

static class StateMachineExtensions
{
    /// <summary>Replaces the whole state with the contents of a snapshot.</summary>
    /// <exception cref="System.IO.InvalidDataException">The stream is not a snapshot of this state machine.</exception>
    public static void Restore(this IStateMachine machine, Stream snapshot) => machine.Prepare(snapshot)();
}

/// <summary>A captured state. <see cref="WriteTo"/> may run on another thread while the state machine continues to apply entries.</summary>
interface IStateSnapshot
{
    /// <summary>Gets the applied index of the captured state.</summary>
    ulong AppliedIndex { get; }

    void WriteTo(Stream output);
}

/// <summary>
/// A captured state that can keep part of its data in files, so that the cost of a snapshot is proportional to the data written since the last one.
/// </summary>
interface IStateInFiles : IStateSnapshot
{
    /// <summary>Writes the file-based part of the state to new folders in a directory, and the rest to the stream.</summary>
    void Save(Stream output, string directory);

    /// <summary>Gets whether most files are links to those of another group, which must not be read while requests wait for this one.</summary>
    internal bool SharesFiles => false;

    /// <summary>Gets that other group, if it is known. The linked files keep the checksums that its snapshot has for them.</summary>
    internal Protocol.GroupId? Parent => null;
}

/// <summary>The folders that hold the files of a snapshot.</summary>
/// <param name="Directory">The directory that contains the folders.</param>
/// <param name="Names">The names of the folders.</param>
sealed record SnapshotFolders(string Directory, IReadOnlyList<string> Names);
