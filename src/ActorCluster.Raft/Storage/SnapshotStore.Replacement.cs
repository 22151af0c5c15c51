using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

// Replaces a snapshot with one of the same state in other files, so that a group without new entries can release space and memory. Both have the
// same name, and a file and a directory cannot be renamed together. The new file is therefore first renamed to *.ready, which decides the
// replacement. The remaining steps can be repeated, and the next start completes them after a crash.
sealed partial class SnapshotStore
{
    const string ReadyExtension = ".ready";
    const string ReplacedExtension = ".old";

    /// <summary>For each group, keeps a replacement apart from the threads that open the snapshot to send it.</summary>
    readonly ConcurrentDictionary<GroupId, Lock> _replacing = new();

    Lock ReplacementLock(GroupId group) => _replacing.GetOrAdd(group, static _ => new Lock());

    SnapshotMeta Replace(GroupId group, SnapshotMeta meta, IStateInFiles state)
    {
        var path = PathOf(group, meta.Index, meta.Term);
        var saved = WriteUnfinished(path, group, meta, state.WriteTo, state, SnapshotFiles.DirectoryOf(path + UnfinishedExtension), before: path);
        _files.Rename(path + UnfinishedExtension, path + ReadyExtension);
        _files.SyncDirectory(_directory);
        lock (ReplacementLock(group)) FinishReplacement(path);
        DeleteFiles(SnapshotFiles.DirectoryOf(path + ReplacedExtension));
        return saved;
    }

    /// <summary>Completes the replacements that a crash interrupted. The replaced files are deleted afterward, as loose files.</summary>
    void FinishReplacements()
    {
        foreach (var name in _files.ListFiles(_directory).Where(name => name.EndsWith(ReadyExtension, StringComparison.Ordinal)))
        {
            _files.SyncDirectory(_directory); // A visible name may not be durable yet.
            FinishReplacement(Path.Combine(_directory, name[..^ReadyExtension.Length]));
        }
    }

    void FinishReplacement(string path)
    {
        var (current, next) = (SnapshotFiles.DirectoryOf(path), SnapshotFiles.DirectoryOf(path + UnfinishedExtension));
        if (HasFiles(next))
        {
            if (HasFiles(current)) RenameDurably(current, SnapshotFiles.DirectoryOf(path + ReplacedExtension));
            RenameDurably(next, current);
        }

        RenameDurably(path + ReadyExtension, path);
    }

    void RenameDurably(string from, string to)
    {
        _files.Rename(from, to);
        _files.SyncDirectory(_directory);
    }
}
