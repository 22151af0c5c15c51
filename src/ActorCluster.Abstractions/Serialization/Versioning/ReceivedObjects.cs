using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>
/// The records that calls have received as arguments. None of them is a copy of a stored record, so each can replace one that has unknown
/// properties. Only a call that reads such properties adds its records. This class is thread-safe, and an entry lives as long as its record.
/// </summary>
static class ReceivedObjects
{
    static readonly ConditionalWeakTable<object, object?> Records = [];

    public static void Add(object? argument)
    {
        foreach (var value in new ObjectGraph(argument, static (_, layout) => layout.CanClone).Objects)
            if (ObjectLayout.Of(value).IsRecord) Records.TryAdd(value, null);
    }

    public static bool Contains(object value) => Records.TryGetValue(value, out _);
}
