using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Membership.Storage;

/// <summary>
/// Stores the node's identity in its data directory: the uid, which is generated once; the incarnation, which increases on every start; the cluster
/// id; and the promises made during cluster formation. Every write is durable before the method returns, so a crash cannot revoke anything that was
/// sent to another node. The store holds the directory's lock. This class is thread-safe.
/// </summary>
sealed class NodeIdentityStore : IDisposable
{
    /// <summary>The maximum length of a cluster id, in UTF-8 bytes.</summary>
    public const int MaxClusterIdBytes = 256;

    const string LockName = "lock";
    const string IdentityName = "identity";
    const string FormingName = "forming";
    const string ViewName = "view";
    const string LeavingName = "leaving";
    const string SecondClusterName = "second-cluster";
    const string LogDirectory = "log";

    /// <summary>An upper bound on the starts of a node that an old copy of its directory has missed.</summary>
    const ulong MaxMissedStarts = 1 << 20;

    readonly object _gate = new();
    readonly IDisposable _lock;
    readonly AtomicFile _identity;
    readonly AtomicFile _forming;
    readonly AtomicFile _view;
    readonly AtomicFile _leaving;
    readonly AtomicFile _secondCluster;
    ulong _incarnation;

    /// <summary>The highest incarnation that was announced from this directory, or null if every one counts, as up to release 0.7.0.</summary>
    ulong? _announced;
    string _clusterId = "";
    byte[] _formingState = [];
    bool _closed;

    NodeIdentityStore(IFileSystem files, string directory, IDisposable held)
    {
        _lock = held;
        _identity = new AtomicFile(files, Path.Combine(directory, IdentityName));
        _forming = new AtomicFile(files, Path.Combine(directory, FormingName));
        _view = new AtomicFile(files, Path.Combine(directory, ViewName));
        _leaving = new AtomicFile(files, Path.Combine(directory, LeavingName));
        _secondCluster = new AtomicFile(files, Path.Combine(directory, SecondClusterName));
    }

    public NodeUid Uid { get; private set; }

    /// <summary>Gets the incarnation, which starts at 1 and increases with each start and rejoin of this node.</summary>
    public ulong Incarnation
    {
        get
        {
            lock (_gate) return _incarnation;
        }
    }

    /// <summary>Gets the id of the node's cluster, or an empty string while the node is blank.</summary>
    public string ClusterId
    {
        get
        {
            lock (_gate) return _clusterId;
        }
    }

    /// <summary>Gets the state last passed to <see cref="SaveForming"/>, which is empty if there is none.</summary>
    public ReadOnlyMemory<byte> FormingState
    {
        get
        {
            lock (_gate) return _formingState;
        }
    }

    /// <summary>Gets the committed view that was on disk when the store was opened, which is empty if there was none.</summary>
    public ReadOnlyMemory<byte> LastView { get; private set; }

    /// <summary>Gets whether an earlier process began a leave because it was stopping, and no process has canceled that leave since.</summary>
    internal bool WasLeavingForStop { get; private set; }

    /// <summary>
    /// Gets the highest incarnation that earlier processes on this directory have announced to the cluster. Unlike <see cref="Incarnation"/>, it does
    /// not rise with a start that fails, so a cluster that has committed a higher one has seen a later state of this directory.
    /// </summary>
    internal ulong AnnouncedBefore { get; private set; }

    /// <summary>Is this the data directory of a node?</summary>
    public static bool Exists(IFileSystem files, string directory) => files.FileExists(Path.Combine(directory, IdentityName));

    /// <summary>Acquires the lock on a data directory without opening the store.</summary>
    /// <exception cref="FileLockedException">Another process is using the directory.</exception>
    public static IDisposable Lock(IFileSystem files, string directory) => files.Lock(Path.Combine(directory, LockName));

    /// <summary>Locks the data directory, generates the uid if there is none, and increments the incarnation.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The data directory. It is created if it does not exist.</param>
    /// <param name="random">The source of a new uid. Its output must not recur across nodes or starts.</param>
    /// <exception cref="FileLockedException">Another process is using the directory.</exception>
    /// <exception cref="FileDamagedException">The identity is unreadable, or is missing although the directory holds a node's data.</exception>
    public static NodeIdentityStore Open(IFileSystem files, string directory, IRandomSource random)
    {
        files.CreateDirectory(directory);
        var held = Lock(files, directory);
        try
        {
            var store = new NodeIdentityStore(files, directory, held);
            store.Load(files, directory, random);
            return store;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Durably advances the incarnation, to rejoin after a removal or to supersede a claim about this node.</summary>
    /// <param name="above">A value that the new incarnation must also exceed.</param>
    public ulong RaiseIncarnation(ulong above = 0)
    {
        lock (_gate)
        {
            var raised = Math.Max(_incarnation, above) + 1;
            SaveIdentity(raised, _clusterId, _announced == _incarnation ? raised : _announced);
            return _incarnation;
        }
    }

    /// <summary>Makes this directory the node's newest one after a forced recovery, even if the cluster has rejected it as an old copy.</summary>
    public void OutrankOtherCopies()
    {
        lock (_gate) SaveIdentity(_incarnation + MaxMissedStarts, _clusterId, announced: null);
    }

    /// <summary>Durably records that this process is about to announce its incarnation, which the cluster may then commit.</summary>
    /// <param name="mayBeginRecord">
    /// Whether a directory without the record may get it. Behind the <see cref="UpgradeGate"/>, it can still return to a release that keeps none.
    /// </param>
    internal void Announce(bool mayBeginRecord)
    {
        lock (_gate)
        {
            if (_announced is null ? mayBeginRecord : _announced < _incarnation) SaveIdentity(_incarnation, _clusterId, _incarnation);
        }
    }

    /// <summary>Returns the member table that the last process has saved, or an empty one.</summary>
    internal Protocol.Membership.CommittedView StoredView() => Protocol.Membership.CommittedView.Parser.ParseFrom(LastView.Span);

    /// <summary>Takes back this start, because the directory is an old copy. The next start is then rejected in the same way.</summary>
    internal void UndoStart()
    {
        lock (_gate) SaveIdentity(AnnouncedBefore, _clusterId, _announced is null ? null : AnnouncedBefore);
    }

    /// <summary>Durably assigns the node to a cluster. The id can be set only once; setting the same id again has no effect.</summary>
    public void SetClusterId(string clusterId)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        Invariant.Check(
            Encoding.UTF8.GetByteCount(clusterId) <= MaxClusterIdBytes,
            $"the cluster id has {Encoding.UTF8.GetByteCount(clusterId)} bytes, the limit is {MaxClusterIdBytes}");
        lock (_gate)
        {
            if (_clusterId == clusterId) return;
            Invariant.Check(_clusterId.Length == 0, $"the node belongs to cluster {_clusterId} and cannot change to {clusterId}");
            SaveIdentity(_incarnation, clusterId, _announced);
        }
    }

    /// <summary>Saves the formation state (the promises made), which is opaque to the store. The state is durable when the method returns.</summary>
    public void SaveForming(ReadOnlySpan<byte> state)
    {
        lock (_gate)
        {
            var copy = state.ToArray();
            _forming.Write(copy);
            _formingState = copy;
        }
    }

    /// <summary>
    /// Saves the committed view, which is opaque to the store, as the <see cref="LastView"/> of the next start. A saved view is never deleted. The
    /// call blocks on the disk write but does not block the store's other methods. It has no effect once the store is closed.
    /// </summary>
    public void SaveView(ReadOnlySpan<byte> view)
    {
        lock (_view)
        {
            if (!_closed) _view.Write(view);
        }
    }

    /// <summary>Durably sets <see cref="WasLeavingForStop"/> of the next start. It does nothing once the store is closed.</summary>
    internal void SaveLeavingForStop(bool isLeaving)
    {
        lock (_view)
        {
            if (!_closed) _leaving.Write(isLeaving ? [1] : []);
        }
    }

    /// <summary>Durably marks the directory as one of a second cluster, so that no node starts on it until an operator has decided.</summary>
    /// <returns>The reason, followed by the remedies.</returns>
    internal string MarkSecondCluster(string reason)
    {
        var message = $"{reason}. Empty the data directories of the younger cluster, and its nodes join the older one without the writes that they "
            + $"have accepted. To keep the younger cluster instead, stop all nodes of the older one, and delete the file '{SecondClusterName}' "
            + "from each data directory";
        lock (_gate) _secondCluster.Write(Encoding.UTF8.GetBytes(message));
        return message;
    }

    public void Dispose()
    {
        lock (_view) _closed = true;
        _lock.Dispose();
    }

    void Load(IFileSystem files, string directory, IRandomSource random)
    {
        if (_secondCluster.Read() is { } why) throw new SecondClusterException(Encoding.UTF8.GetString(why));
        if (_identity.Read() is { } content)
        {
            Decode(content, IdentityName, reader =>
            {
                Uid = new NodeUid(reader.ReadUInt64());
                _incarnation = reader.ReadUInt64();
                _clusterId = reader.ReadString();
                if (reader.BaseStream.Position < content.Length) _announced = reader.ReadUInt64();
            });
            if (Uid.IsNone) throw new FileDamagedException(IdentityName, "it contains no node uid");
        }
        else
        {
            // A blank node may form or join a cluster. A node that lost its identity but kept its log would do so with old votes.
            if (NodeLog.Exists(files, Path.Combine(directory, LogDirectory)) || files.FileExists(Path.Combine(directory, FormingName)))
                throw new FileDamagedException(Path.Combine(directory, IdentityName), "it is missing, but the directory holds a node's data");
            do Uid = new NodeUid(random.NextUInt64());
            while (Uid.IsNone);
        }

        _formingState = _forming.Read() ?? [];
        LastView = _view.Read() ?? [];
        WasLeavingForStop = _leaving.Read() is { Length: > 0 };
        AnnouncedBefore = _announced ?? _incarnation;
        SaveIdentity(_incarnation + 1, _clusterId, _announced);
    }

    void SaveIdentity(ulong incarnation, string clusterId, ulong? announced)
    {
        _identity.Write(Encode(writer =>
        {
            writer.Write(Uid.Value);
            writer.Write(incarnation);
            writer.Write(clusterId);
            if (announced is { } known) writer.Write(known);
        }));
        _announced = announced;
        _incarnation = incarnation;
        _clusterId = clusterId;
    }

    static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using (var writer = new BinaryWriter(stream, Encoding.UTF8, leaveOpen: true)) write(writer);
        return stream.ToArray();
    }

    static void Decode(byte[] content, string name, Action<BinaryReader> read)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(content), Encoding.UTF8);
            read(reader);
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException)
        {
            throw new FileDamagedException(name, e.Message);
        }
    }
}
