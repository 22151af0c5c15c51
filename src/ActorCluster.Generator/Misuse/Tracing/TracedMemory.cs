using System.Collections.Immutable;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>What the code has written on its way to a statement.</summary>
/// <param name="Writes">The latest value of each slot.</param>
/// <param name="Order">The written slots, with the latest on top.</param>
/// <param name="HasLeft">Whether the code has returned or thrown, so that it does not reach the statement.</param>
readonly record struct CodePath(ImmutableDictionary<Slot, TracedValue> Writes, ImmutableStack<Slot> Order, bool HasLeft = false)
{
    public IEnumerable<Slot> WrittenSince(CodePath earlier)
    {
        for (var rest = Order; rest != earlier.Order && !rest.IsEmpty; rest = rest.Pop()) yield return rest.Peek();
    }
}

/// <summary>
/// The objects and variables of one grain. A <i>run</i> is one handler or delegate. It is also one turn, except that background work has a further
/// turn for each <c>RunTurnAsync</c>.
/// </summary>
sealed class TracedMemory
{
    public const string Element = "[]";

    readonly HashSet<TracedObject> _storedAgain = [];
    int _lastTurn;
    int _firstTurnOfRun;

    /// <summary>The current turn's copy of the stored data. Its parts are the state and the elements of the durable collections.</summary>
    TracedObject _data = new(turn: 0);

    /// <summary>Gets the grain, which also holds all static fields.</summary>
    public TracedValue Grain { get; } = TracedValue.Of(new(turn: 0));

    public CodePath Path { get; set; }

    public int Turn => _data.Turn;

    /// <summary>Gets whether the run has made an object that it has not created refer to another object than before.</summary>
    public bool HasAddedReferences => Path.Writes.Any(write =>
        HasInitialValue(write.Key) && write.Value.Objects.Except(InitialValue(write.Key.Owner!, (string)write.Key.Key).Objects).Any());

    public static TracedValue Store(string name) => TracedValue.Of(new(turn: 0) { StoreName = name });

    public TracedValue New() => TracedValue.Of(new(Turn));

    public TracedValue NewCollection(TracedValue elements)
    {
        var collection = New();
        Write(collection, Element, elements);
        return collection;
    }

    public bool IsFromEarlierRun(TracedObject traced) => traced.Turn < _firstTurnOfRun;

    public bool IsStoredAgain(TracedObject copy) => _storedAgain.Contains(copy);

    /// <summary>Accepts the changes to what may be a clone, because they have a purpose if the code passes it to a repository or a caller.</summary>
    public void NotePassedOn(TracedValue value)
    {
        foreach (var clone in Reachable(value).Where(traced => traced.MayBeClone)) _storedAgain.UnionWith(Reachable(TracedValue.Of(clone)));
    }

    public bool ReachesStoredData(TracedValue value) =>
        Reachable(value).Any(traced => traced.IsLoaded || traced.IsOldCopy || traced.StoreName is not null || traced.Closure is not null);

    /// <summary>Names the holder of a value that comes from an earlier turn. The first holder on the way to an object is the one to report.</summary>
    public TracedValue HeldBy(Holder? holder, TracedValue value) =>
        value.Holder is null && value.Objects.Any(traced => traced.Turn != Turn) ? value with { Holder = holder } : value;

    public TracedValue Read(ISymbol variable) => ValueIn(Path, new(null, variable));

    public TracedValue Read(TracedValue owners, string name) =>
        HeldBy(owners.Holder, TracedValue.AnyOf(owners.Objects.Select(owner => ValueIn(Path, SlotOf(owner, name)))));

    /// <summary>Makes the variables of an earlier run available to a delegate that has captured them.</summary>
    public void Restore(Closure closure)
    {
        foreach (var write in closure.Variables.Where(write => write.Key.Owner is null && !Path.Writes.ContainsKey(write.Key)))
            Write(write.Key, write.Value);
    }

    public void Write(ISymbol variable, TracedValue value) => Write(new Slot(null, variable), value);

    public void Write(TracedValue owners, string name, TracedValue value)
    {
        foreach (var owner in owners.Objects) Write(SlotOf(owner, name), value);
    }

    public void AddElements(TracedValue collections, TracedValue added)
    {
        foreach (var collection in collections.Objects)
        {
            var slot = SlotOf(collection, Element);
            // Code that fills a collection of an earlier run is assumed to use only what it has added.
            var hidesEarlier = IsFromEarlierRun(slot.Owner!) && !Path.Writes.ContainsKey(slot);
            Write(slot, hidesEarlier ? added : added.Or(ValueIn(Path, slot)));
        }
    }

    /// <summary>Continues after the paths that began at a fork, with the values of all that have not left.</summary>
    public void Join(CodePath fork, List<CodePath> alternatives)
    {
        var open = alternatives.FindAll(path => !path.HasLeft);
        if (open.Count == 0)
        {
            Path = Path with { HasLeft = true };
            return;
        }

        Path = open[0];
        if (open.TrueForAll(path => path.Writes == Path.Writes)) return;
        var writers = open.SelectMany((path, index) => path.WrittenSince(fork).Select(slot => (Slot: slot, Index: index)));
        foreach (var ofSlot in writers.GroupBy(write => write.Slot, write => write.Index))
        {
            var slot = ofSlot.Key;
            var paths = PathsThatMayDiffer(open, writers: ofSlot);

            // A path that has not created an object cannot refer to it, so the initial members of that object do not count.
            var values = paths.Where(path => path.Writes.ContainsKey(slot) || HasInitialValue(slot)).Select(path => ValueIn(path, slot));
            Write(slot, TracedValue.AnyOf(values));
        }
    }

    public void BeginRun()
    {
        _data = NewData();
        _firstTurnOfRun = Turn;
        _storedAgain.Clear();
        Path = new(ImmutableDictionary<Slot, TracedValue>.Empty, ImmutableStack<Slot>.Empty);
    }

    public TracedValue InOwnTurn(Func<TracedValue> code)
    {
        var outer = _data;
        _data = NewData();
        var result = code();
        EndTurn();
        _data = outer;
        return result;
    }

    /// <summary>Makes the writes of the run visible to later runs, and returns the values that it has left in fields and events.</summary>
    public List<TracedValue> EndRun()
    {
        EndTurn();
        List<TracedValue> kept = [];
        foreach (var write in Path.Writes)
        {
            if (write.Key.Owner is not { IsQuery: false } owner) continue;
            var name = (string)write.Key.Key;
            var value = write.Value with { Holder = null };
            if (IsFromEarlierRun(owner)) kept.Add(value);
            // Handlers can run in any order, so a field may hold what any of them has left.
            owner.Parts[name] = IsFromEarlierRun(owner) ? value.Or(owner.Parts[name]) : value;
        }

        return kept;
    }

    public IEnumerable<TracedObject> Reachable(TracedValue start, bool includesOriginals = false)
    {
        HashSet<TracedObject> found = [];
        var pending = new Stack<TracedObject>(start.Objects);
        while (pending.Count > 0)
        {
            var next = pending.Pop();
            if (!found.Add(next)) continue;
            yield return next;
            var parts = next.Parts.Keys.Select(name => ValueIn(Path, new(next, name))).ToList();
            if (includesOriginals) parts.Add(next.Originals);
            foreach (var part in parts.SelectMany(value => value.Objects)) pending.Push(part);
        }
    }

    /// <summary>An object that the turn has removed or replaced is no longer reachable, and so belongs to the code that holds it.</summary>
    void EndTurn()
    {
        var data = TracedValue.Of(_data);
        _storedAgain.UnionWith(Reachable(data, includesOriginals: true).Where(traced => traced.IsOldCopy));
        foreach (var traced in Reachable(data).Where(traced => traced.Turn == Turn)) traced.IsOldCopy = true;

        // The search returns an object before its parts, so the objects that the turn has added get their paths too.
        foreach (var owner in Reachable(data))
        {
            foreach (var name in owner.Parts.Keys.ToList())
            {
                foreach (var part in ValueIn(Path, new(owner, name)).Objects) part.Place ??= owner.PlaceOf(name);
            }
        }
    }

    /// <summary>
    /// Returns the paths that have written a slot, and the first of each series that has not, because a series has one value. A call of a service
    /// has a path for each implementation, so reading every slot in every path would take quadratic time.
    /// </summary>
    static IEnumerable<CodePath> PathsThatMayDiffer(List<CodePath> paths, IEnumerable<int> writers)
    {
        var next = 0;
        foreach (var writer in writers)
        {
            if (next < writer) yield return paths[next];
            if (next <= writer) yield return paths[writer];
            next = writer + 1;
        }

        if (next < paths.Count) yield return paths[next];
    }

    TracedObject NewData() => new(++_lastTurn) { IsLoaded = true, Place = "" };

    bool HasInitialValue(Slot slot) => slot.Owner is { } owner && (owner.IsLoaded || IsFromEarlierRun(owner));

    Slot SlotOf(TracedObject owner, string name) => owner.StoreName is { } store ? new(_data, store) : new(owner, name);

    void Write(Slot slot, TracedValue value)
    {
        if (slot.Owner is { } owner) InitialValue(owner, (string)slot.Key);
        Path = Path with { Writes = Path.Writes.SetItem(slot, value), Order = Path.Order.Push(slot) };
    }

    static TracedValue ValueIn(CodePath path, Slot slot)
    {
        if (path.Writes.TryGetValue(slot, out var written)) return written;
        return slot.Owner is { } owner ? InitialValue(owner, (string)slot.Key) : TracedValue.None;
    }

    /// <summary>Creates a part on its first use. It has the same origin as its owner.</summary>
    static TracedValue InitialValue(TracedObject owner, string name)
    {
        if (owner.Parts.TryGetValue(name, out var known)) return known;
        var part = new TracedObject(owner.Turn)
        {
            IsLoaded = owner.IsLoaded,
            IsOldCopy = owner.IsOldCopy,
            MayBeClone = owner.MayBeClone,
            Place = owner.PlaceOf(name),
            UnstableInput = owner.UnstableInput,
        };
        return owner.Parts[name] = TracedValue.Of(part);
    }
}
