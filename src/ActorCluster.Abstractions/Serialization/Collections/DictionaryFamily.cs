using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using static ActorCluster.Serialization.CollectionTraits;

namespace ActorCluster.Serialization;

/// <summary>The dictionary classes for one key type and one value type.</summary>
abstract class DictionaryFamily : CollectionFamily
{
    public abstract Type ValueType { get; }

    public abstract List<object?> EntriesOf(IEnumerable dictionary);

    public abstract (object Key, object? Value) Split(object entry);

    public abstract void Add(IList entries, object key, object? value);

    public abstract bool TryGetValue(object dictionary, object key, out object? value);

    /// <summary>Returns the comparer of the values if the dictionary is an immutable one, or null.</summary>
    public abstract object? ValueComparerOf(object? dictionary);

    public abstract object WithValueComparer(object dictionary, object comparer);
}

/// <inheritdoc cref="DictionaryFamily"/>
sealed class DictionaryFamily<TKey, TValue> : DictionaryFamily where TKey : notnull
{
    public override CollectionKind[] Kinds { get; } =
    [
        Hashed(Mutable | Unordered, (items, comparer) => Fill(new Dictionary<TKey, TValue>(items.Count, comparer), items), d => d.Comparer),
        Hashed(Mutable, (items, comparer) => Fill(new OrderedDictionary<TKey, TValue>(comparer), items), d => d.Comparer),
        Hashed(
            Mutable | Unordered | UnstableOrder, (items, comparer) => Fill(new ConcurrentDictionary<TKey, TValue>(comparer), items), d => d.Comparer),
        Hashed(
            Unordered | UnstableOrder, (items, comparer) => ImmutableDictionary.Create<TKey, TValue>(comparer).SetItems(items), d => d.KeyComparer),
        Hashed(Unordered | UnstableOrder, (items, comparer) => items.ToFrozenDictionary(comparer), d => d.Comparer),
        Ordered(Mutable, (items, comparer) => Fill(new SortedDictionary<TKey, TValue>(comparer), items), d => d.Comparer),
        Ordered(Mutable, (items, comparer) => Fill(new SortedList<TKey, TValue>(comparer), items), d => d.Comparer),
        Ordered(None, (items, comparer) => ImmutableSortedDictionary.Create<TKey, TValue>(comparer).SetItems(items), d => d.KeyComparer),
    ];

    public override Type ElementType => typeof(KeyValuePair<TKey, TValue>);

    public override Type ComparedType => typeof(TKey);

    public override Type ValueType => typeof(TValue);

    public override IList NewList(int capacity) => new List<KeyValuePair<TKey, TValue>>(capacity);

    public override object Wrap(object collection) => new ReadOnlyDictionary<TKey, TValue>((IDictionary<TKey, TValue>)collection);

    public override List<object?> EntriesOf(IEnumerable dictionary) =>
        [.. ((IEnumerable<KeyValuePair<TKey, TValue>>)dictionary).Select(entry => (object?)entry)];

    public override (object Key, object? Value) Split(object entry) =>
        (((KeyValuePair<TKey, TValue>)entry).Key, ((KeyValuePair<TKey, TValue>)entry).Value);

    public override void Add(IList entries, object key, object? value) =>
        ((List<KeyValuePair<TKey, TValue>>)entries).Add(new((TKey)key, (TValue)value!));

    public override bool TryGetValue(object dictionary, object key, out object? value)
    {
        var found = dictionary is IDictionary<TKey, TValue> mutable
            ? mutable.TryGetValue((TKey)key, out var typed)
            : ((IReadOnlyDictionary<TKey, TValue>)dictionary).TryGetValue((TKey)key, out typed);
        value = typed;
        return found;
    }

    public override object? ValueComparerOf(object? dictionary) =>
        (dictionary as ImmutableDictionary<TKey, TValue>)?.ValueComparer ?? (dictionary as ImmutableSortedDictionary<TKey, TValue>)?.ValueComparer;

    public override object WithValueComparer(object dictionary, object comparer) => dictionary switch
    {
        ImmutableDictionary<TKey, TValue> hashed => hashed.WithComparers(hashed.KeyComparer, (IEqualityComparer<TValue>)comparer),
        ImmutableSortedDictionary<TKey, TValue> sorted => sorted.WithComparers(sorted.KeyComparer, (IEqualityComparer<TValue>)comparer),
        _ => dictionary,
    };

    public override CollectionKind? Custom(Type type) =>
        type.IsAssignableTo(typeof(IDictionary<TKey, TValue>))
            ? new(type, Mutable | Unordered, (items, _) => Refill(Activator.CreateInstance(type)!, items))
            : null;

    public override object Refill(object target, IEnumerable elements)
    {
        List<KeyValuePair<TKey, TValue>> items = [.. (IEnumerable<KeyValuePair<TKey, TValue>>)elements];
        var dictionary = (IDictionary<TKey, TValue>)target;
        if (dictionary.Count > 0) dictionary.Clear();
        return Fill(dictionary, items);
    }

    static TDictionary Fill<TDictionary>(TDictionary dictionary, List<KeyValuePair<TKey, TValue>> items) where TDictionary : IDictionary<TKey, TValue>
    {
        foreach (var (key, value) in items) dictionary[key] = value;
        return dictionary;
    }

    static CollectionKind Hashed<T>(
        CollectionTraits traits, Func<List<KeyValuePair<TKey, TValue>>, IEqualityComparer<TKey>?, T> build, Func<T, object> comparerOf)
        where T : notnull => new(
            typeof(T),
            traits,
            (items, comparer) => build((List<KeyValuePair<TKey, TValue>>)items, (IEqualityComparer<TKey>?)comparer),
            dictionary => comparerOf((T)dictionary));

    static CollectionKind Ordered<T>(
        CollectionTraits traits, Func<List<KeyValuePair<TKey, TValue>>, IComparer<TKey>?, T> build, Func<T, object> comparerOf)
        where T : notnull => new(
            typeof(T),
            traits | Sorted,
            (items, comparer) => build((List<KeyValuePair<TKey, TValue>>)items, (IComparer<TKey>?)comparer),
            dictionary => comparerOf((T)dictionary));
}
