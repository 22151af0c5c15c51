using System.Diagnostics.CodeAnalysis;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>A map with string keys, ordered by UTF-16 code unit.</summary>
/// <typeparam name="TValue">The value type. A struct is stored inline in the tree node.</typeparam>
sealed class OrderedStore<TValue> : OrderedStore<string, TValue, TextOrder>;

/// <summary>
/// An ordered in-memory map with constant-time snapshots: a B+ tree whose nodes are copied on the first write after a capture, and otherwise modified
/// in place. Invariant: a node whose edit number is older than the store's is shared with a capture and never changes again, so another thread may
/// read a captured view while the store is modified.
/// </summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type. A struct is stored inline in the tree node.</typeparam>
/// <typeparam name="TOrder">The key order.</typeparam>
class OrderedStore<TKey, TValue, TOrder>
    where TKey : notnull
    where TOrder : struct, IKeyOrder<TKey>
{
    const int Capacity = 32;
    const int MergeBelow = Capacity / 4;
    const int MergeUpTo = Capacity * 3 / 4;

    Node _root;
    ulong _edit = 1;

    // The second half of a node that an insert had to split, handed from child to parent.
    Node? _splitRight;
    TKey _splitKey = default!;

    public OrderedStore() => _root = new Leaf(_edit);

    public int Count { get; private set; }

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value) => TryGet(_root, key, out value);

    /// <summary>Sets a value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value.</param>
    /// <param name="previous">The previous value, if there was one.</param>
    /// <returns>Whether the key existed.</returns>
    public bool Set(TKey key, TValue value, [MaybeNullWhen(false)] out TValue previous)
    {
        var root = Set(_root, key, value, out var existed, out previous);
        if (_splitRight is { } right)
        {
            _splitRight = null;
            var parent = new Inner(_edit) { Count = 2 };
            parent.Children[0] = root;
            parent.Children[1] = right;
            parent.Keys[1] = _splitKey;
            root = parent;
        }

        _root = root;
        if (!existed) Count++;
        return existed;
    }

    /// <summary>Removes a key if it exists.</summary>
    /// <returns>Whether the key existed.</returns>
    public bool Remove(TKey key, [MaybeNullWhen(false)] out TValue previous)
    {
        // Looked up first, so that removing a missing key copies nothing.
        if (!TryGet(key, out previous)) return false;
        _root = Remove(_root, key);
        while (_root is Inner { Count: 1 } inner) _root = inner.Children[0];
        Count--;
        return true;
    }

    /// <summary>Captures the current map. It costs nothing until the next write.</summary>
    public View Capture()
    {
        var view = new View(_root, Count);
        _edit++;
        return view;
    }

    /// <summary>Returns a view of the current map that is valid only until the next write.</summary>
    internal View Look() => new(_root, Count);

    static bool TryGet(Node node, TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        while (node is Inner inner) node = inner.Children[inner.ChildOf(key)];
        var leaf = (Leaf)node;
        var index = leaf.IndexOf(key);
        if (index < 0)
        {
            value = default;
            return false;
        }

        value = leaf.Values[index];
        return true;
    }

    Node Set(Node node, TKey key, TValue value, out bool existed, out TValue? previous)
    {
        if (node is Inner inner)
        {
            inner = inner.OwnedBy(_edit);
            var at = inner.ChildOf(key);
            inner.Children[at] = Set(inner.Children[at], key, value, out existed, out previous);
            if (_splitRight is { } right)
            {
                _splitRight = null;
                InsertChild(inner, at + 1, _splitKey, right);
            }

            return inner;
        }

        var leaf = ((Leaf)node).OwnedBy(_edit);
        var index = leaf.IndexOf(key);
        if (index >= 0)
        {
            existed = true;
            previous = leaf.Values[index];
            leaf.Values[index] = value;
            return leaf;
        }

        existed = false;
        previous = default;
        index = ~index;
        if (leaf.Count < Capacity)
        {
            leaf.Insert(index, key, value);
            return leaf;
        }

        // Split at the end when the new key is the last, so that ascending inserts fill their leaves.
        var keep = index == Capacity ? Capacity : Capacity / 2;
        var next = new Leaf(_edit);
        leaf.MoveTail(keep, next);
        if (index >= keep) next.Insert(index - keep, key, value);
        else leaf.Insert(index, key, value);
        _splitRight = next;
        _splitKey = next.Keys[0];
        return leaf;
    }

    void InsertChild(Inner inner, int index, TKey key, Node child)
    {
        if (inner.Count < Capacity)
        {
            inner.Insert(index, key, child);
            return;
        }

        var keep = index == Capacity ? Capacity - 1 : Capacity / 2;
        var right = new Inner(_edit);
        var separator = inner.Keys[keep];
        inner.MoveTail(keep, right);
        if (index > keep) right.Insert(index - keep, key, child);
        else inner.Insert(index, key, child);
        _splitRight = right;
        _splitKey = separator;
    }

    Node Remove(Node node, TKey key)
    {
        if (node is Leaf leaf)
        {
            leaf = leaf.OwnedBy(_edit);
            leaf.RemoveAt(leaf.IndexOf(key));
            return leaf;
        }

        var inner = ((Inner)node).OwnedBy(_edit);
        var at = inner.ChildOf(key);
        var child = inner.Children[at] = Remove(inner.Children[at], key);
        if (child.Count == 0)
        {
            if (inner.Count > 1) inner.RemoveAt(at);
        }
        else if (child.Count < MergeBelow && inner.Count > 1)
        {
            var left = at > 0 ? at - 1 : at;
            if (inner.Children[left].Count + inner.Children[left + 1].Count <= MergeUpTo) Merge(inner, left);
        }

        return inner;
    }

    void Merge(Inner parent, int left)
    {
        var separator = parent.Keys[left + 1];
        switch (parent.Children[left], parent.Children[left + 1])
        {
            case (Leaf a, Leaf b):
                a = a.OwnedBy(_edit);
                a.Append(b);
                parent.Children[left] = a;
                break;
            case (Inner a, Inner b):
                a = a.OwnedBy(_edit);
                a.Append(separator, b);
                parent.Children[left] = a;
                break;
            default:
                Invariant.Fail("same height", "sibling nodes of the tree differ in height");
                break;
        }

        parent.RemoveAt(left + 1);
    }

    /// <summary>A point-in-time view of the map. Safe to read on any thread.</summary>
    public sealed class View
    {
        readonly Node _root;

        internal View(Node root, int count)
        {
            _root = root;
            Count = count;
        }

        public int Count { get; }

        public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value) => OrderedStore<TKey, TValue, TOrder>.TryGet(_root, key, out value);

        /// <summary>Returns whether a key lies in a range, whose upper bound is exclusive. It allocates nothing.</summary>
        public bool HasAny(TKey from, TKey to)
        {
            return HasAnyIn(_root);

            bool HasAnyIn(Node node)
            {
                if (node is Leaf leaf)
                {
                    var index = leaf.IndexOf(from);
                    if (index < 0) index = ~index;
                    return index < leaf.Count && TOrder.Compare(leaf.Keys[index], to) < 0;
                }

                var inner = (Inner)node;
                for (int at = inner.ChildOf(from), last = inner.ChildOf(to); at <= last; at++)
                    if (HasAnyIn(inner.Children[at])) return true;
                return false;
            }
        }

        /// <summary>Returns all entries in ascending key order.</summary>
        public IEnumerable<KeyValuePair<TKey, TValue>> Entries()
        {
            var path = new Stack<(Inner Node, int Next)>();
            return Upwards(FirstLeaf(_root, path), 0, path);
        }

        /// <summary>Returns the entries at or above a key, in ascending order.</summary>
        public IEnumerable<KeyValuePair<TKey, TValue>> From(TKey key)
        {
            var path = new Stack<(Inner Node, int Next)>();
            var node = _root;
            while (node is Inner inner)
            {
                var at = inner.ChildOf(key);
                path.Push((inner, at + 1));
                node = inner.Children[at];
            }

            var index = ((Leaf)node).IndexOf(key);
            return Upwards((Leaf)node, index < 0 ? ~index : index, path);
        }

        /// <summary>Returns the entries below a key, in descending order.</summary>
        public IEnumerable<KeyValuePair<TKey, TValue>> Below(TKey key)
        {
            var path = new Stack<(Inner Node, int Next)>();
            var node = _root;
            while (node is Inner inner)
            {
                var at = inner.ChildOf(key);
                path.Push((inner, at - 1));
                node = inner.Children[at];
            }

            var index = ((Leaf)node).IndexOf(key);
            return Downwards((Leaf)node, (index < 0 ? ~index : index) - 1, path);
        }

        /// <summary>Returns all entries in descending key order.</summary>
        public IEnumerable<KeyValuePair<TKey, TValue>> Downwards()
        {
            var path = new Stack<(Inner Node, int Next)>();
            var leaf = LastLeaf(_root, path);
            return Downwards(leaf, leaf.Count - 1, path);
        }

        /// <summary>Estimates the total weight of a key range from a sample of its leaves. The result is exact for a small range.</summary>
        /// <param name="from">The inclusive lower bound.</param>
        /// <param name="to">The exclusive upper bound, or null if there is none.</param>
        /// <param name="weigh">Returns the weight of an entry.</param>
        internal long EstimateSum(TKey from, TKey? to, Func<TKey, TValue, long> weigh)
        {
            const int sampledLeaves = 64;
            return Sum(_root, hasFrom: true, hasTo: to is not null, sampledLeaves);

            long Sum(Node node, bool hasFrom, bool hasTo, int leaves)
            {
                var sum = 0L;
                if (node is Leaf leaf)
                {
                    for (var i = 0; i < leaf.Count; i++)
                    {
                        var key = leaf.Keys[i];
                        if ((!hasFrom || TOrder.Compare(key, from) >= 0) && (!hasTo || TOrder.Compare(key, to!) < 0))
                            sum += weigh(key, leaf.Values[i]);
                    }

                    return sum;
                }

                // The children at the bounds are only partly within the range, so they cannot stand for others.
                var inner = (Inner)node;
                var (first, last) = (hasFrom ? inner.ChildOf(from) : 0, hasTo ? inner.ChildOf(to!) : inner.Count - 1);
                if (first >= last) return Sum(inner.Children[first], hasFrom, hasTo, leaves);
                if (hasFrom) sum += Sum(inner.Children[first++], hasFrom: true, hasTo: false, leaves);
                if (hasTo) sum += Sum(inner.Children[last--], hasFrom: false, hasTo: true, leaves);
                var count = last - first + 1;
                var (sampled, sample) = (Math.Min(count, leaves), 0L);
                for (var i = 0; i < sampled; i++)
                    sample += Sum(inner.Children[first + (((2 * i) + 1) * count / (2 * sampled))], hasFrom: false, hasTo: false, leaves / sampled);
                return sampled == 0 ? sum : sum + (sample * count / sampled);
            }
        }

        static IEnumerable<KeyValuePair<TKey, TValue>> Upwards(Leaf? leaf, int first, Stack<(Inner Node, int Next)> path)
        {
            while (leaf is not null)
            {
                for (var i = first; i < leaf.Count; i++) yield return new(leaf.Keys[i], leaf.Values[i]);
                first = 0;
                leaf = null;
                while (leaf is null && path.TryPop(out var top))
                {
                    if (top.Next >= top.Node.Count) continue;
                    path.Push((top.Node, top.Next + 1));
                    leaf = FirstLeaf(top.Node.Children[top.Next], path);
                }
            }
        }

        static IEnumerable<KeyValuePair<TKey, TValue>> Downwards(Leaf? leaf, int last, Stack<(Inner Node, int Next)> path)
        {
            while (leaf is not null)
            {
                for (var i = last; i >= 0; i--) yield return new(leaf.Keys[i], leaf.Values[i]);
                leaf = null;
                while (leaf is null && path.TryPop(out var top))
                {
                    if (top.Next < 0) continue;
                    path.Push((top.Node, top.Next - 1));
                    leaf = LastLeaf(top.Node.Children[top.Next], path);
                }

                last = (leaf?.Count ?? 0) - 1;
            }
        }

        static Leaf FirstLeaf(Node node, Stack<(Inner Node, int Next)> path)
        {
            while (node is Inner inner)
            {
                path.Push((inner, 1));
                node = inner.Children[0];
            }

            return (Leaf)node;
        }

        static Leaf LastLeaf(Node node, Stack<(Inner Node, int Next)> path)
        {
            while (node is Inner inner)
            {
                path.Push((inner, inner.Count - 2));
                node = inner.Children[inner.Count - 1];
            }

            return (Leaf)node;
        }
    }

    internal abstract class Node(ulong edit, TKey[]? sharedKeys)
    {
        public readonly ulong Edit = edit;
        public int Count;
        bool _sharesKeys = sharedKeys is not null;

        public TKey[] Keys { get; private set; } = sharedKeys ?? new TKey[Capacity];

        /// <summary>Must precede a change to the keys. Most writes change none, so a copy begins with the array of its original.</summary>
        protected void OwnKeys()
        {
            if (_sharesKeys) Keys = [.. Keys];
            _sharesKeys = false;
        }
    }

    sealed class Leaf(ulong edit, TKey[]? sharedKeys = null) : Node(edit, sharedKeys)
    {
        public readonly TValue[] Values = new TValue[Capacity];

        public int IndexOf(TKey key)
        {
            int low = 0, high = Count - 1;
            while (low <= high)
            {
                var middle = (low + high) >>> 1;
                var order = TOrder.Compare(Keys[middle], key);
                if (order == 0) return middle;
                if (order < 0) low = middle + 1;
                else high = middle - 1;
            }

            return ~low;
        }

        public Leaf OwnedBy(ulong edit)
        {
            if (Edit == edit) return this;
            var copy = new Leaf(edit, Keys) { Count = Count };
            Array.Copy(Values, copy.Values, Count);
            return copy;
        }

        public void Insert(int index, TKey key, TValue value)
        {
            OwnKeys();
            Array.Copy(Keys, index, Keys, index + 1, Count - index);
            Array.Copy(Values, index, Values, index + 1, Count - index);
            Keys[index] = key;
            Values[index] = value;
            Count++;
        }

        public void RemoveAt(int index)
        {
            OwnKeys();
            Count--;
            Array.Copy(Keys, index + 1, Keys, index, Count - index);
            Array.Copy(Values, index + 1, Values, index, Count - index);
            Keys[Count] = default!;
            Values[Count] = default!;
        }

        public void MoveTail(int from, Leaf target)
        {
            OwnKeys();
            target.Count = Count - from;
            Array.Copy(Keys, from, target.Keys, 0, target.Count);
            Array.Copy(Values, from, target.Values, 0, target.Count);
            Array.Clear(Keys, from, target.Count);
            Array.Clear(Values, from, target.Count);
            Count = from;
        }

        public void Append(Leaf other)
        {
            OwnKeys();
            Array.Copy(other.Keys, 0, Keys, Count, other.Count);
            Array.Copy(other.Values, 0, Values, Count, other.Count);
            Count += other.Count;
        }
    }

    /// <summary>
    /// An inner node. For i ≥ 1, Keys[i] is a lower bound of all keys in Children[i] and is greater than all keys in Children[i - 1]. Keys[0] is
    /// unused.
    /// </summary>
    sealed class Inner(ulong edit, TKey[]? sharedKeys = null) : Node(edit, sharedKeys)
    {
        public readonly Node[] Children = new Node[Capacity];

        public int ChildOf(TKey key)
        {
            int low = 1, high = Count - 1;
            while (low <= high)
            {
                var middle = (low + high) >>> 1;
                if (TOrder.Compare(Keys[middle], key) <= 0) low = middle + 1;
                else high = middle - 1;
            }

            return low - 1;
        }

        public Inner OwnedBy(ulong edit)
        {
            if (Edit == edit) return this;
            var copy = new Inner(edit, Keys) { Count = Count };
            Array.Copy(Children, copy.Children, Count);
            return copy;
        }

        public void Insert(int index, TKey key, Node child)
        {
            OwnKeys();
            Array.Copy(Keys, index, Keys, index + 1, Count - index);
            Array.Copy(Children, index, Children, index + 1, Count - index);
            Keys[index] = key;
            Children[index] = child;
            Count++;
        }

        public void RemoveAt(int index)
        {
            OwnKeys();
            Count--;
            Array.Copy(Keys, index + 1, Keys, index, Count - index);
            Array.Copy(Children, index + 1, Children, index, Count - index);
            Keys[Count] = default!;
            Children[Count] = null!;
        }

        public void MoveTail(int from, Inner target)
        {
            OwnKeys();
            target.Count = Count - from;
            Array.Copy(Keys, from, target.Keys, 0, target.Count);
            Array.Copy(Children, from, target.Children, 0, target.Count);
            Array.Clear(Keys, from, target.Count);
            Array.Clear(Children, from, target.Count);
            Count = from;
        }

        public void Append(TKey separator, Inner other)
        {
            OwnKeys();
            Array.Copy(other.Keys, 0, Keys, Count, other.Count);
            Array.Copy(other.Children, 0, Children, Count, other.Count);
            Keys[Count] = separator;
            Count += other.Count;
        }
    }
}
