namespace ActorCluster.Grains.Storage;

/// <summary>
/// Reads and writes the metadata of a grain without reminders, byte for byte as protobuf does for a <c>GrainState</c> message. Every replica does
/// both for every turn, so this allocates nothing.
/// </summary>
static class GrainRowHeader
{
    /// <summary>The maximum size: the epoch's tag and length, and six fields with a tag and a varint each.</summary>
    public const int MaxBytes = 2 + (6 * 11);

    // The protobuf tags of GrainState, and of its Epoch.
    const byte EpochTag = (4 << 3) | 2, VersionTag = 5 << 3, StateVersionTag = 6 << 3, ChangesTag = (8 << 3) | 2;
    const byte GenerationTag = 1 << 3, TermTag = 2 << 3, ActivationTag = 3 << 3;

    /// <returns>The number of bytes written. The bytes of the grain's changes must follow them.</returns>
    public static int Write(in StoredGrain grain, Span<byte> header)
    {
        var at = 2;
        Write(header, ref at, GenerationTag, grain.Epoch.Generation);
        Write(header, ref at, TermTag, grain.Epoch.Term);
        Write(header, ref at, ActivationTag, grain.Epoch.Activation);
        (header[0], header[1]) = (EpochTag, (byte)(at - 2));
        Write(header, ref at, VersionTag, grain.Version);
        Write(header, ref at, StateVersionTag, grain.StateVersion);
        Write(header, ref at, ChangesTag, (ulong)grain.Changes.Bytes.Length);
        return at;
    }

    /// <returns>The number of bytes read, or 0 if they have another form. Further fields, such as reminders, need the protobuf parser.</returns>
    public static int Read(ReadOnlySpan<byte> header, out Epoch epoch, out ulong version, out uint stateVersion, out Range changes)
    {
        var at = 2;
        epoch = new Epoch((uint)Read(header, ref at, GenerationTag), Read(header, ref at, TermTag), Read(header, ref at, ActivationTag));
        var hasEpoch = header is [EpochTag, var length, ..] && at == 2 + length;
        version = Read(header, ref at, VersionTag);
        stateVersion = (uint)Read(header, ref at, StateVersionTag);
        var listBytes = (int)Read(header, ref at, ChangesTag);
        changes = listBytes == 0 ? default : at..(at + listBytes);
        return hasEpoch ? at + listBytes : 0;
    }

    static void Write(Span<byte> header, ref int at, byte tag, ulong value)
    {
        if (value == 0) return;
        header[at++] = tag;
        for (; value >= 0x80; value >>= 7) header[at++] = (byte)(value | 0x80);
        header[at++] = (byte)value;
    }

    static ulong Read(ReadOnlySpan<byte> header, ref int at, byte tag)
    {
        if (at >= header.Length || header[at] != tag) return 0;
        var (value, shift) = (0UL, 0);
        for (at++; header[at] >= 0x80; shift += 7) value |= (ulong)(header[at++] & 0x7f) << shift;
        return value | ((ulong)header[at++] << shift);
    }
}
