using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

// The grain's durable collections.
public abstract partial class ReplicatedGrain
{
    GeneratedValues? _generatedValues;

    /// <summary>Finds collections that have left this node during a turn. Only a grain that outlasts its leader has this function.</summary>
    internal Func<CollectionBasis, CollectionBasis>? LocateCollections { get; set; }

    /// <summary>Gets whether the grain has got a collection whose values only operators may read.</summary>
    internal bool HasRedactedCollections { get; private set; }

    internal bool CanReadCollections => RunningWork?.Basis.Collections.IsAvailable == true;

    internal bool CanChangeCollections => CanReadCollections && RunningWork is { IsReadOnly: false, HasEnded: false, DeletesState: false };

    /// <summary>Returns the grain's durable dictionary with a name. It is empty until a turn adds an entry. A field may keep it.</summary>
    /// <param name="name">The collection's name within the grain, which has 1 to 128 characters and does not begin with <c>$</c>.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="NotSupportedException"><typeparamref name="TKey"/> cannot be a key.</exception>
    protected DurableDictionary<TKey, TValue> GetDictionary<TKey, TValue>(string name) where TKey : notnull => new(this, Declare<TValue>(name));

    /// <summary>Returns the grain's durable list with a name. It is empty until a turn adds an item. A field may keep it.</summary>
    /// <param name="name">The collection's name within the grain, which has 1 to 128 characters and does not begin with <c>$</c>.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    protected DurableList<T> GetList<T>(string name) => new(this, Declare<T>(name));

    /// <summary>Returns the grain's durable queue with a name. It is empty until a turn adds an item. A field may keep it.</summary>
    /// <param name="name">The collection's name within the grain, which has 1 to 128 characters and does not begin with <c>$</c>.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    protected DurableQueue<T> GetQueue<T>(string name) => new(this, Declare<T>(name));

    /// <summary>Returns the bytes that every turn reads for a value that was stored without a generated member.</summary>
    internal ByteString CompleteValue(IncompleteRow row, ByteString generated, string member)
    {
        var values = LazyInitializer.EnsureInitialized(ref _generatedValues, () => new GeneratedValues(this));
        if (values.Complete(row, generated) is not var (bytes, stored))
        {
            // Each attempt has a further part of the values stored, so a retry gets further.
            throw new RetryLaterException(
                $"{Kind}/{Identity} is still storing {member}, whose initializer generates a value, for the items that lack it; retry later", []);
        }

        if (!stored.IsCompleted && Turn.Current is { RunsConcurrently: true } read) read.ReplyAfter(stored);
        return bytes;
    }

    /// <summary>Deserializes an event that a collection of an event-sourced grain holds. Other grains never read one.</summary>
    internal virtual Decoded ReadEvent(RaisedEvent stored) => default;

    string Declare<TValue>(string name)
    {
        if (RedactedValues<TValue>.HasField) HasRedactedCollections = true;
        return CheckedName(name);
    }

    static string CheckedName(string name) =>
        name is [not CollectionOfTurn.ReservedPrefix, ..] and { Length: <= GrainLimits.CollectionNameLength } ? name : throw new ArgumentException(
            $"The name of a collection has {name?.Length ?? 0} characters. It must have 1 to {GrainLimits.CollectionNameLength}, "
            + $"and must not begin with '{CollectionOfTurn.ReservedPrefix}'.",
            nameof(name));
}
