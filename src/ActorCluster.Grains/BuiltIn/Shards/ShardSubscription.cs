using System.Text;
using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// Delivers a shard's events to the grains of one kind. An instance serves one turn. The cursor passes the events of keys that are busy or parked,
/// which catch up through the log's index.
/// Invariants: a key has at most one batch in flight, and only a receipt, an operator or a deployment moves it on. An idle key has no rows.
/// </summary>
sealed class ShardSubscription(TopicShardGrain shard, TopicCursor cursor)
{
    /// <summary>The size of the batches in flight at which no further one is sent.</summary>
    const int WindowBytes = 1024 * 1024;

    const int BatchBytes = 64 * 1024;

    /// <summary>The number of idle keys at which the cursor pauses, so that their batches are sent.</summary>
    const int KeysPerScan = 128;

    readonly ShardLog _log = shard.Log;
    readonly DurableDictionary<string, TopicKeyState> _keys = new(shard, $"keys/{cursor.Kind}");

    /// <summary>The first unhandled index of each of those keys.</summary>
    readonly DurableDictionary<ulong, bool> _heads = new(shard, $"heads/{cursor.Kind}");

    /// <summary>The keys that wait for the window.</summary>
    readonly DurableQueue<string> _waiting = new(shard, $"waiting/{cursor.Kind}");
    readonly DurableDictionary<string, TopicParkedKey> _parked = new(shard, $"parked/{cursor.Kind}");

    /// <summary>The parked keys that the next deployment retries.</summary>
    readonly DurableQueue<string> _undeployed = new(shard, $"undeployed/{cursor.Kind}");
    readonly ulong _deployment = shard.Nodes.Deployment;

    public string Kind => cursor.Kind;

    /// <summary>Gets the index from which the log must retain its events.</summary>
    public ulong FirstNeeded => cursor.RewindIndex > 0 ? Math.Min(cursor.RewindIndex, FirstUnhandled) : FirstUnhandled;

    public IEnumerable<TopicParkedKey> Parked => _parked.Values;

    ulong FirstUnhandled => _heads.Keys.FirstOrDefault(cursor.NextIndex);

    /// <summary>A rewind waits until the events before it are handled, because it would otherwise skip them.</summary>
    bool IsRewindDue => cursor.RewindIndex > 0 && FirstUnhandled >= cursor.RewindIndex;

    /// <summary>Sends as many batches as the window and the turn allow.</summary>
    public void Dispatch(DispatchBudget budget)
    {
        if (cursor.BytesInFlight == 0 && IsRewindDue) Rewind();
        if (cursor.Deployment != _deployment) cursor.KeysToRetry = (uint)_undeployed.Count;
        cursor.Deployment = _deployment;
        while (CanSend(budget))
        {
            if (_waiting.TryDequeue(out var key)) Send(key, budget);
            else if (cursor.KeysToRetry > 0) RetryUndeployed(budget);
            else if (cursor.NextIndex < _log.NextIndex) Scan(budget).ForEach(found => Offer(found, budget));
            else return;
        }
    }

    public void OnReceipt(TopicBatchTag tag, OutboxReceipt receipt, DispatchBudget budget)
    {
        // The subscription may have been removed and added again since.
        if (!_keys.TryGetValue(tag.Key, out var state) || state.InFlight is not { } sent || sent.Batch != tag.Batch) return;
        state.InFlight = null;
        cursor.BytesInFlight -= sent.Bytes;
        if (!receipt.HasFailure)
        {
            Advance(tag.Key, sent.LastIndex, sent.Events, budget);
        }
        else if (receipt.AwaitsDeployment && sent.Deployment != _deployment)
        {
            Offer(tag.Key, budget);
        }
        else if (sent.Events > 1 && !receipt.WouldRepeat)
        {
            state.SinglesUntil = sent.LastIndex;
            Offer(tag.Key, budget);
        }
        else
        {
            // An operator who retries a batch accepts that its calls are duplicated, and needs to find the event that fails.
            if (sent.Events > 1) state.SinglesUntil = sent.LastIndex;
            var position = _log.At(state.Index).Position;
            _parked.Add(tag.Key, new TopicParkedKey { Subscription = Kind, Key = tag.Key, Position = position, Failure = receipt.Failure });
            if (receipt.AwaitsDeployment) _undeployed.Enqueue(tag.Key);
            cursor.ParkedKeys++;
        }
    }

    /// <summary>Retries or skips the event that has parked a key.</summary>
    public void Resume(TopicRetry retry, DispatchBudget budget)
    {
        if (!_parked.TryGetValue(retry.Key, out var parked)) throw new GrainRefusedException($"the key is not parked for kind '{Kind}'");
        if (retry.HasSkippedPosition && retry.SkippedPosition != parked.Position)
            throw new GrainRefusedException($"the key is parked at position {parked.Position}, not at {retry.SkippedPosition}");
        _parked.Remove(retry.Key);
        cursor.ParkedKeys--;
        if (retry.HasSkippedPosition) Advance(retry.Key, _keys[retry.Key].Index, events: 1, budget);
        else Offer(retry.Key, budget);
    }

    /// <summary>Retries the event that has parked a key, if there is one.</summary>
    public void Unpark(string key, DispatchBudget budget)
    {
        if (_parked.ContainsKey(key)) Resume(new TopicRetry { Key = key }, budget);
    }

    public void RequestRewind(ulong index) => cursor.RewindIndex = cursor.RewindIndex > 0 ? Math.Min(cursor.RewindIndex, index) : index;

    public TopicSubscriptionStatus Describe() => new()
    {
        Kind = Kind,
        Lag = cursor.Lag,
        OldestMs = cursor.Lag > 0 ? _log.At(FirstUnhandled).TimeMs : 0,
        ParkedKeys = cursor.ParkedKeys,
        IsRewinding = cursor.RewindIndex > 0,
    };

    public void Clear()
    {
        _keys.Clear();
        _heads.Clear();
        _waiting.Clear();
        _parked.Clear();
        _undeployed.Clear();
        cursor.KeysToRetry = 0;
    }

    /// <summary>Returns an upper bound for the rows of a key, or for the envelope of its batch.</summary>
    static int OverheadOf(string key) => 512 + (4 * Encoding.UTF8.GetByteCount(key));

    bool CanSend(DispatchBudget budget) => cursor.BytesInFlight < WindowBytes && !budget.IsSpent && !IsRewindDue;

    /// <summary>Advances the cursor, and returns the keys that were idle.</summary>
    List<string> Scan(DispatchBudget budget)
    {
        var found = new List<string>();
        while (cursor.NextIndex < _log.NextIndex && found.Count < KeysPerScan && !budget.IsSpent)
        {
            var index = cursor.NextIndex++;
            var next = _log.At(index);
            budget.ReadBytes += TopicShards.SizeOf(next);
            if (!_keys.TryAdd(next.Key, new TopicKeyState { Index = index })) continue;
            _heads.Add(index, true);
            budget.WrittenBytes += OverheadOf(next.Key);
            found.Add(next.Key);
        }

        return found;
    }

    void RetryUndeployed(DispatchBudget budget)
    {
        var key = _undeployed.Dequeue();
        cursor.KeysToRetry--;
        budget.WrittenBytes += OverheadOf(key);
        Unpark(key, budget);
    }

    void Offer(string key, DispatchBudget budget)
    {
        if (_waiting.Count == 0 && CanSend(budget)) Send(key, budget);
        else _waiting.Enqueue(key);
    }

    void Send(string key, DispatchBudget budget)
    {
        var state = _keys[key];
        var end = state.Index <= state.SinglesUntil ? state.Index + 1 : cursor.NextIndex;
        var batch = new TopicBatch { Generation = cursor.Generation };
        var sent = new TopicBatchInFlight { Batch = ++shard.Data.LastBatch, Bytes = OverheadOf(key), Deployment = _deployment };
        foreach (var index in _log.IndexesOf(key, state.Index, end))
        {
            var next = _log.At(index);
            if (!next.IsErased) batch.Events.Add(next);
            sent.LastIndex = index;
            sent.Events++;
            sent.Bytes += TopicShards.SizeOf(next);
            if (sent.Bytes >= BatchBytes) break;
        }

        state.InFlight = sent;
        cursor.BytesInFlight += sent.Bytes;
        budget.WrittenBytes += sent.Bytes;
        shard.SendBatch(batch, new TopicBatchTag { Subscription = Kind, Key = key, Batch = sent.Batch });
    }

    /// <summary>Records that a key's events are handled up to an index, and continues with its next one.</summary>
    void Advance(string key, ulong handledIndex, uint events, DispatchBudget budget)
    {
        var state = _keys[key];
        cursor.Lag -= events;
        _heads.Remove(state.Index);
        state.Index = _log.IndexesOf(key, handledIndex + 1, cursor.NextIndex).FirstOrDefault();
        if (state.Index == 0)
        {
            _keys.Remove(key);
            return;
        }

        _heads.Add(state.Index, true);
        Offer(key, budget);
    }

    void Rewind()
    {
        Clear();
        cursor.NextIndex = cursor.RewindIndex;
        cursor.Lag = _log.NextIndex - cursor.NextIndex;
        cursor.ParkedKeys = 0;
        cursor.RewindIndex = 0;
        cursor.Generation++;
    }
}
