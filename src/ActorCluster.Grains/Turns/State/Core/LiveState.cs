using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// The deserialized copies of a large state that a grain keeps while it is in use. Each can be rebuilt from the serialized state, so any thread may
/// release them at any time.
/// </summary>
sealed class LiveState : BudgetedCache
{
    /// <summary>The copy that the last read-only turn has left unchanged. No writing turn begins from it.</summary>
    WorkingCopy? _forReads;

    /// <summary>The deserialized state that later turns take or copy.</summary>
    public SpareState? Spare { get; set; }

    /// <summary>Gives a read-only turn a copy for its exclusive use. A copy is reused only if no field of it has changed since it was read.</summary>
    public WorkingCopy Borrow(StateModel model, ByteString bytes)
    {
        var reused = Interlocked.Exchange(ref _forReads, null);
        if (reused is not null && ReferenceEquals(reused.Bytes, bytes) && reused.IsIntact()) return reused;
        var copy = model.Read(bytes);
        copy.Capture();
        return copy;
    }

    public void Return(WorkingCopy copy)
    {
        if (copy is { IsCaptured: true, IsKept: false } && copy.Bytes.Length <= ReservedBytes) _forReads = copy;
    }

    public override void Release()
    {
        Spare = null;
        _forReads = null;
    }
}
