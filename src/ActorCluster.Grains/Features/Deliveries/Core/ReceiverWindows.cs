namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>
/// Limits the requests that one partition has in flight to each receiving grain. A grain runs one turn at a time, so further requests would only wait
/// in its mailbox, time out and be retried, while they take capacity from other receivers. A window grows by one with each fast response and is
/// halved by each slow one. Lines get their slots in arrival order.
/// </summary>
sealed class ReceiverWindows
{
    /// <summary>Two requests keep a receiver busy: one runs while the response to the other travels.</summary>
    public const int Initial = 2;

    public const int Largest = 16;

    /// <summary>A slower response means that requests queue at the receiver. It lies well below the timeout of an attempt.</summary>
    public const long SlowMs = 250;

    /// <summary>Only receivers with a request in flight have an entry.</summary>
    readonly Dictionary<(string Kind, string Identity), Window> _windows = [];

    /// <summary>Takes a slot for a line. If none is free, the line waits until <see cref="Release"/> returns it.</summary>
    public bool TryAcquire(OutboxLine line)
    {
        if (!_windows.TryGetValue(KeyOf(line), out var window)) _windows.Add(KeyOf(line), window = new Window());
        var isFree = window.Used < window.Size;
        if (isFree) window.Used++;
        else window.Waiting.Enqueue(line);
        return isFree;
    }

    /// <summary>Frees the slot of a line whose request has ended.</summary>
    /// <returns>The lines that hold a slot now.</returns>
    public IReadOnlyList<OutboxLine> Release(OutboxLine line, bool wasSlow)
    {
        var window = _windows[KeyOf(line)];
        window.Used--;
        window.Size = wasSlow ? Math.Max(1, window.Size / 2) : Math.Min(Largest, window.Size + 1);
        List<OutboxLine>? admitted = null;
        for (; window.Used < window.Size && window.Waiting.TryDequeue(out var next); window.Used++) (admitted ??= []).Add(next);
        if (window.Used == 0) _windows.Remove(KeyOf(line));
        return admitted ?? (IReadOnlyList<OutboxLine>)[];
    }

    static (string, string) KeyOf(OutboxLine line) => (line.Pair.ToKind, line.Pair.ToIdentity);

    sealed class Window
    {
        public int Size { get; set; } = Initial;

        public int Used { get; set; }

        public Queue<OutboxLine> Waiting { get; } = new();
    }
}
