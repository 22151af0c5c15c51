using System.Runtime.InteropServices;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Finds the most frequent identities of a stream in constant memory. This is the Misra-Gries summary, except that a full table subtracts its
/// median, which frees half of it. A count is never too high, and is too low by at most 2 / <see cref="Capacity"/> of the total weight.
/// </summary>
sealed class FrequentIdentities
{
    public const int Capacity = 128;

    readonly Dictionary<string, long> _counts = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, long> Counts => _counts;

    public void Add(string identity, long weight)
    {
        if (_counts.Count == Capacity && !_counts.ContainsKey(identity)) SubtractMedian();
        CollectionsMarshal.GetValueRefOrAddDefault(_counts, identity, out _) += weight;
    }

    void SubtractMedian()
    {
        Span<long> sorted = stackalloc long[Capacity];
        var next = 0;
        foreach (var count in _counts.Values) sorted[next++] = count;
        sorted.Sort();
        var median = sorted[Capacity / 2];
        foreach (var (identity, count) in _counts)
        {
            if (count <= median) _counts.Remove(identity);
            else CollectionsMarshal.GetValueRefOrNullRef(_counts, identity) -= median;
        }
    }
}
