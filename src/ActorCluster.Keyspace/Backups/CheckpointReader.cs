using System.IO.Pipelines;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>Serves a captured state in pieces. The state is serialized on demand, so at most two pieces are in memory.</summary>
sealed class CheckpointReader(IStateSnapshot state, long now) : IDisposable
{
    const int PieceBytes = KeyspaceLimits.BackupPieceBytes;

    readonly SemaphoreSlim _one = new(1, 1);
    Pipe? _pipe;
    CutReply? _last;
    ulong _next;
    long _lastUsed = now;

    /// <summary>Gets whether the first read serializes the whole state, as it must in a simulation, which has one thread.</summary>
    public bool IsSingleThreaded { get; init; }

    public long LastUsed => Volatile.Read(ref _lastUsed);

    public void Keep(long now) => Volatile.Write(ref _lastUsed, now);

    public async ValueTask<CutReply> ReadAsync(ulong piece, long now)
    {
        Keep(now);
        await _one.WaitAsync();
        try
        {
            if (piece + 1 == _next) return _last!; // a retry: the reply was lost
            if (piece != _next)
                return new CutReply
                {
                    Failure = Failures.NotExecuted(ErrorCode.Conflict, $"expected backup chunk {_next}, but chunk {piece} was requested"),
                };
            _pipe ??= Begin();
            var read = await _pipe.Reader.ReadAtLeastAsync(PieceBytes);
            var bytes = read.Buffer.Slice(0, Math.Min(PieceBytes, read.Buffer.Length));
            var content = ByteString.CopyFrom(System.Buffers.BuffersExtensions.ToArray(bytes));
            var isLast = read.IsCompleted && bytes.Length == read.Buffer.Length;
            _pipe.Reader.AdvanceTo(bytes.End);
            _next++;
            return _last = new CutReply { Content = content, IsLast = isLast };
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Starts serializing the state. That needs a dedicated thread, because the write blocks until the reader catches up.</summary>
    Pipe Begin()
    {
        if (IsSingleThreaded)
        {
            var unbounded = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
            Write(unbounded.Writer);
            return unbounded;
        }

        var pipe = new Pipe(
            new PipeOptions(pauseWriterThreshold: 2 * PieceBytes, resumeWriterThreshold: PieceBytes, useSynchronizationContext: false));
        _ = Task.Factory.StartNew(() => Write(pipe.Writer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return pipe;
    }

    void Write(PipeWriter writer)
    {
        try
        {
            using (var stream = new BufferedStream(writer.AsStream(leaveOpen: true), 64 * 1024)) state.WriteTo(stream);
            writer.Complete();
        }
        catch (Exception e)
        {
            writer.Complete(e); // propagates the error to the reader
        }
    }

    public void Dispose() => _pipe?.Reader.Complete();
}
