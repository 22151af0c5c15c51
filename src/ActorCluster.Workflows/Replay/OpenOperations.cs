using System.Runtime.InteropServices;

namespace ActorCluster.Workflows;

/// <summary>The operations without an outcome. Their numbers rise, so they are sorted in the order in which they began.</summary>
sealed class OpenOperations
{
    /// <summary>Gets the operations. Each turn scans them several times, which a list does without allocating.</summary>
    public List<Operation> All { get; } = [];

    public void Add(Operation operation) => All.Add(operation);

    public Operation? Find(int number) => IndexOf(number) is >= 0 and var index ? All[index] : null;

    public void Remove(int number)
    {
        if (IndexOf(number) is >= 0 and var index) All.RemoveAt(index);
    }

    int IndexOf(int number) => CollectionsMarshal.AsSpan(All).BinarySearch(new Numbered(number));

    readonly record struct Numbered(int Number) : IComparable<Operation>
    {
        public int CompareTo(Operation? other) => Number.CompareTo(other!.Number);
    }
}
