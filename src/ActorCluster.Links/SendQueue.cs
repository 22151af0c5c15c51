using System.Threading.Channels;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using Grpc.Core;

namespace ActorCluster.Links;

/// <summary>
/// The send queue of one stream. Senders never block: messages beyond the limits are rejected. A single writer drains the queue, batching queued
/// messages into frames.
/// </summary>
/// <param name="options">The limits of the stream.</param>
/// <param name="shared">The memory that this stream shares with others, or null if only its own limits apply.</param>
/// <param name="readStamp">Returns this node's current stamp, or is null if the stream has no stamps.</param>
sealed class SendQueue(LinkOptions options, MemoryShare? shared = null, Func<SupportStamp?>? readStamp = null)
{
    /// <summary>A message up to this size is not counted: the failure that would replace it is no smaller.</summary>
    const int SmallBytes = 256;

    /// <summary>This many bytes are not counted, so a client that keeps reading is served while others fill the shared memory.</summary>
    const int AllowanceBytes = 128 * 1024;

    /// <summary>How often a frame waits for other queued work, which is likely to add messages to it.</summary>
    const int MaxYields = 2;

    /// <summary>A single message does not wait for this many work items, which are likely the writers of other links.</summary>
    const int FewWorkItems = 2;

    /// <summary>A queued message, with its size and the request that waits for its response. The default value only wakes the writer.</summary>
    internal readonly record struct Waiting(LinkMessage? Message, int Bytes, PendingRequest? Question, long Counted);

    // Bounded by count and bytes below.
    readonly Channel<Waiting> _waiting =
        Channel.CreateUnbounded<Waiting>(new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    readonly MemoryReservation? _memory = shared is null ? null : new(shared, AllowanceBytes);
    long _bytes;
    int _count;

    /// <summary>The number that the next frame carries as its ping, or 0.</summary>
    ulong _ping;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Queues a message. Returns false if the queue is full. Concurrent callers may exceed the limits by one message each.</summary>
    public bool TryAdd(LinkMessage message, PendingRequest? question = null)
    {
        if (Volatile.Read(ref _count) >= options.MaxWaiting || Volatile.Read(ref _bytes) >= options.MaxWaitingBytes) return false;
        var (bytes, counted) = (message.CalculateSize(), 0L);
        if (shared is not null && bytes > SmallBytes)
        {
            // A message is held twice while it is sent. One stream may fill about half of the shared memory.
            counted = Math.Min(2L * bytes, shared.Limit);
            if (Volatile.Read(ref _bytes) > shared.Limit / 4 || _memory!.TryAdd(counted) is not null) return false;
        }

        Add(new Waiting(message, bytes, question, counted));
        return true;
    }

    /// <summary>Queues a message only if it fits into the next frame, so that it neither waits for a backlog nor delays other messages.</summary>
    public bool TryAddToNextFrame(LinkMessage message)
    {
        var bytes = message.CalculateSize();
        if (Volatile.Read(ref _bytes) + bytes > options.FrameBytes) return false;
        Add(new Waiting(message, bytes, Question: null, Counted: 0));
        return true;
    }

    /// <summary>Queues a message that must be sent even if the queue is full. The caller must keep it small.</summary>
    public void Add(LinkMessage message, PendingRequest? question = null) => Add(new Waiting(message, message.CalculateSize(), question, Counted: 0));

    /// <summary>Puts a ping into the next frame, which is sent even without messages. The highest number wins.</summary>
    public void Ping(ulong number)
    {
        for (var queued = Volatile.Read(ref _ping); queued < number; queued = Volatile.Read(ref _ping))
        {
            if (Interlocked.CompareExchange(ref _ping, number, queued) != queued) continue;
            if (queued == 0) _waiting.Writer.TryWrite(default);
            return;
        }
    }

    /// <summary>Releases the shared memory when the stream has ended.</summary>
    public void Close() => _memory?.Dispose();

    /// <summary>Sends frames until the stream fails or <paramref name="ct"/> is canceled.</summary>
    /// <param name="stream">The stream to write to.</param>
    /// <param name="ct">Stops the writer.</param>
    public async Task WriteAsync(IAsyncStreamWriter<LinkFrame> stream, CancellationToken ct)
    {
        var frame = new LinkFrame();
        var behindOthers = new BehindOthers();
        while (await _waiting.Reader.WaitToReadAsync(ct).ConfigureAwait(false))
        {
            await behindOthers; // Until here, this may be a sender's thread.
            for (var turns = 0; turns < MaxYields && ThreadPool.PendingWorkItemCount > (_count > 1 ? 0 : FewWorkItems); turns++)
                await behindOthers;
            var (bytes, counted, hasRequests) = (0, 0L, false);
            while (bytes < options.FrameBytes && _waiting.Reader.TryRead(out var next))
            {
                if (next.Message is null) continue;
                if (next.Question?.TrySend() == false)
                {
                    Release(1, next.Bytes, next.Counted);
                    continue;
                }

                bytes += next.Bytes;
                counted += next.Counted;
                hasRequests |= next.Question is not null;
                frame.Messages.Add(next.Message);
            }

            frame.Ping = Interlocked.Exchange(ref _ping, 0);
            if (frame is { Ping: 0, Messages.Count: 0 }) continue;

            // Invariant: the stamp is read after the requests have been taken. An older one could confirm a deposed leader's read.
            frame.Stamp = hasRequests ? readStamp?.Invoke() : null;
            try
            {
                await stream.WriteAsync(frame, ct).ConfigureAwait(false);
            }
            finally
            {
                Release(frame.Messages.Count, bytes, counted);
            }

            frame.Messages.Clear();
        }
    }

    /// <summary>Discards all queued messages, and returns the pending requests among them.</summary>
    public IEnumerable<PendingRequest> Clear()
    {
        while (_waiting.Reader.TryRead(out var next))
        {
            if (next.Message is not null) Release(1, next.Bytes, next.Counted);
            if (next.Question is { } question) yield return question;
        }

        Volatile.Write(ref _ping, 0);
    }

    void Add(Waiting waiting)
    {
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _bytes, waiting.Bytes);
        _waiting.Writer.TryWrite(waiting);
    }

    void Release(int count, long bytes, long counted)
    {
        Interlocked.Add(ref _count, -count);
        Interlocked.Add(ref _bytes, -bytes);
        if (counted == 0) return;
        _memory!.Remove(counted);
        _memory.Trim();
    }
}
