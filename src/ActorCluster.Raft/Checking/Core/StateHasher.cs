using ActorCluster.Protocol;

namespace ActorCluster.Raft.Checking;

/// <summary>
/// Hashes a state by hashing the bytes that its snapshot writes, including the applied index and the sessions. The order of those bytes depends only
/// on the state.
/// </summary>
static class StateHasher
{
    /// <summary>
    /// The version of the hashed format and the algorithm. Increment it whenever the snapshot output of a state machine changes. A check entry
    /// carries the leader's version, and replicas with a different version do not respond, so that a rolling upgrade is not mistaken for divergence.
    /// </summary>
    public const byte Version = 2;

    const int PacedBytes = 64 * 1024;

    public static ulong Of(IStateSnapshot state) => Of(state, static _ => { });

    /// <param name="state">The state.</param>
    /// <param name="pace">Receives the number of bytes that were hashed since its last call, and may delay the next ones.</param>
    internal static ulong Of(IStateSnapshot state, Action<int> pace)
    {
        using var sink = new HashingStream(pace);
        state.WriteTo(sink);
        sink.Pace();
        return sink.Hash;
    }

    sealed class HashingStream(Action<int> pace) : Stream
    {
        ulong _hash = StableHash.Begin;
        int _unpaced;

        public ulong Hash => StableHash.Finish(_hash);

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public void Pace()
        {
            var bytes = _unpaced;
            _unpaced = 0;
            pace(bytes);
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            _hash = StableHash.Add(_hash, buffer);
            _unpaced += buffer.Length;
            if (_unpaced >= PacedBytes) Pace();
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
