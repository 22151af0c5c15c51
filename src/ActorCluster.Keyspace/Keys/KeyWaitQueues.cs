namespace ActorCluster.Keyspace;

/// <summary>
/// Queues of requests that wait for a key to become free so that they can create it (locks). When the key is free, the longest waiter tries; the next
/// one is woken if that attempt fails or the key becomes free again. The order exists only in this node's memory: a request that is redirected to
/// another leader reports how long it has waited. Thread-safe.
/// </summary>
sealed class KeyWaitQueues
{
    readonly Lock _gate = new();
    readonly Dictionary<string, Line> _lines = new(StringComparer.Ordinal);
    ulong _entered;

    /// <summary>The number of waiting requests.</summary>
    public int Count { get; private set; }

    /// <summary>Joins the queue for a key. The caller must dispose the result.</summary>
    /// <param name="key">The key.</param>
    /// <param name="since">When the request started waiting. The earliest goes first.</param>
    public Place Enter(string key, long since)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(key, out var line)) _lines.Add(key, line = new Line(key));
            var place = new Place(this, line, since, _entered++);
            line.Waiting.Add(place);
            Count++;
            line.Next();
            return place;
        }
    }

    /// <summary>Signals that a key was removed.</summary>
    public void Freed(string key)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(key, out var line)) return;
            line.MayBeFree = true;
            line.Next();
        }
    }

    /// <summary>Signals that the whole state was replaced, so any key may have been removed.</summary>
    public void FreedAny()
    {
        lock (_gate)
        {
            foreach (var line in _lines.Values)
            {
                line.MayBeFree = true;
                line.Next();
            }
        }
    }

    void Miss(Place place)
    {
        lock (_gate)
        {
            place.Renew();
            place.Line.Trying = null;
            place.Line.Next();
        }
    }

    void Leave(Place place)
    {
        lock (_gate)
        {
            var line = place.Line;
            if (!line.Waiting.Remove(place)) return;
            Count--;
            if (line.Trying == place)
            {
                line.Trying = null;
                line.MayBeFree |= !place.HasKey;
            }

            line.Next();
            if (line.Waiting.Count == 0) _lines.Remove(line.Key);
        }
    }

    /// <summary>One waiting request.</summary>
    public sealed class Place(KeyWaitQueues turns, Line line, long since, ulong number) : IDisposable
    {
        TaskCompletionSource _turn = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Since => since;

        public ulong Number => number;

        public Line Line => line;

        /// <summary>Whether this request created the key. If so, no other waiter needs to try until the key is removed.</summary>
        public bool HasKey { get; set; }

        /// <summary>Waits for this request's turn. Returns false if the token is canceled first.</summary>
        public async ValueTask<bool> ComesAsync(CancellationToken until)
        {
            var turn = _turn.Task;
            await turn.WaitAsync(until).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return turn.IsCompleted;
        }

        /// <summary>Records a failed attempt: another client holds the key. The request keeps its position in the queue.</summary>
        public void Miss() => turns.Miss(this);

        public void Dispose() => turns.Leave(this);

        internal void Begin() => _turn.SetResult();

        internal void Renew() => _turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>The queue for one key. Invariant: whenever the key may be free and the queue is not empty, one waiter is trying.</summary>
    public sealed class Line(string key)
    {
        public string Key => key;

        public SortedSet<Place> Waiting { get; } = new(
            Comparer<Place>.Create((a, b) => a.Since != b.Since ? a.Since.CompareTo(b.Since) : a.Number.CompareTo(b.Number)));

        public Place? Trying { get; set; }

        public bool MayBeFree { get; set; } = true;

        internal void Next()
        {
            if (Trying is not null || !MayBeFree || Waiting.Min is not { } first) return;
            MayBeFree = false;
            Trying = first;
            first.Begin();
        }
    }
}
