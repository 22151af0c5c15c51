using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>Limits the memory of the deserialized states that a node keeps between turns.</summary>
interface ILiveStateBudget
{
    /// <summary>Notes that a state is in use. Returns false if its copies must not be kept.</summary>
    /// <param name="state">The holder of the copies.</param>
    /// <param name="bytes">The size of the serialized state.</param>
    bool TryKeep(LiveState state, int bytes);
}

/// <summary>
/// The deserialized copies of a large state that a grain keeps while it is in use. Each can be rebuilt from the serialized state, so any thread may
/// release them at any time.
/// </summary>
sealed class LiveState
{
    /// <summary>The copy that the last read-only turn has left unchanged. No writing turn begins from it.</summary>
    WorkingCopy? _forReads;

    /// <summary>The deserialized state that later turns take or copy.</summary>
    public SpareState? Spare { get; set; }

    /// <summary>The bytes that the budget has reserved for it.</summary>
    public int ReservedBytes { get; set; }

    /// <summary>Whether it was used since the budget last looked for idle states.</summary>
    public bool IsInUse { get; set; }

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

    public void Release()
    {
        ReservedBytes = 0;
        Spare = null;
        _forReads = null;
    }
}
