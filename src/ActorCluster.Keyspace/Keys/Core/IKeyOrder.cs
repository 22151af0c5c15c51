namespace ActorCluster.Keyspace;

/// <summary>
/// The order of keys in an <see cref="OrderedStore{TKey, TValue, TOrder}"/>. Implemented by structs, so that comparisons are inlined.
/// </summary>
interface IKeyOrder<in TKey>
{
    /// <summary>
    /// Returns a negative number, zero or a positive number if <paramref name="a"/> is before, equal to or after <paramref name="b"/>.
    /// </summary>
    static abstract int Compare(TKey a, TKey b);
}

/// <summary>Orders strings by UTF-16 code unit.</summary>
readonly struct TextOrder : IKeyOrder<string>
{
    public static int Compare(string a, string b) => string.CompareOrdinal(a, b);
}

/// <summary>Orders byte arrays by unsigned byte. A prefix sorts before the longer array.</summary>
readonly struct BytesOrder : IKeyOrder<byte[]>
{
    public static int Compare(byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b);
}
