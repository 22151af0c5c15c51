using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Kind = ActorCluster.Protocol.Tables.AttributeValue.KindOneofCase;

namespace ActorCluster.Tables.Expressions;

/// <summary>
/// The exception that is thrown when an update cannot be applied to an item. The messages match Amazon DynamoDB's, because clients recognize them.
/// </summary>
sealed class UpdateException(string message) : Exception(message);

/// <summary>Applies updates to items.</summary>
static class Updates
{
    /// <summary>Updates an item in place. Every value is computed before the first change.</summary>
    /// <exception cref="UpdateException">The update cannot be applied. Discard the item, because it may be partly changed.</exception>
    public static void Apply(this ItemUpdate update, Item item)
    {
        var sets = update.Sets.Select(s => (s.Path, Value: ValueOf(s.Value, item))).ToList();
        sets.AddRange(update.Adds.Select(a => (a.Path, Value: Added(item.Find(a.Path), a.Value))));
        var emptied = new List<DocumentPath>(update.Removes);
        foreach (var delete in update.Deletes)
        {
            if (item.Find(delete.Path) is not { } set) continue;
            if (Without(set, delete.Value) is { } rest) sets.Add((delete.Path, rest));
            else emptied.Add(delete.Path);
        }

        // List indexes refer to the item before the update, so set values first, then remove elements from the highest index down.
        foreach (var (path, value) in sets.OrderBy(s => s.Path.Steps[^1].Index))
            if (!item.TrySet(path, value)) throw new UpdateException("The document path provided in the update expression is invalid for update");
        foreach (var path in emptied.OrderByDescending(p => p, PathOrder))
            if (!item.TryRemove(path)) throw new UpdateException("The document path provided in the update expression is invalid for update");
    }

    static readonly Comparer<DocumentPath> PathOrder = Comparer<DocumentPath>.Create((a, b) =>
    {
        for (var i = 0; i < Math.Min(a.Steps.Count, b.Steps.Count); i++)
            if (a.Steps[i].Index.CompareTo(b.Steps[i].Index) is var order and not 0) return order;
        return a.Steps.Count.CompareTo(b.Steps.Count);
    });

    static AttributeValue ValueOf(SetValue value, Item item) => value.ValueCase switch
    {
        SetValue.ValueOneofCase.Constant => value.Constant.Clone(),
        SetValue.ValueOneofCase.Path => item.Find(value.Path)?.Clone()
            ?? throw new UpdateException("The provided expression refers to an attribute that does not exist in the item"),
        SetValue.ValueOneofCase.IfNotExists => item.Find(value.IfNotExists.Path)?.Clone() ?? ValueOf(value.IfNotExists.Otherwise, item),
        SetValue.ValueOneofCase.Plus => Sum(ValueOf(value.Plus.Left, item), ValueOf(value.Plus.Right, item), isMinus: false),
        SetValue.ValueOneofCase.Minus => Sum(ValueOf(value.Minus.Left, item), ValueOf(value.Minus.Right, item), isMinus: true),
        SetValue.ValueOneofCase.ListAppend => Joined(ValueOf(value.ListAppend.Left, item), ValueOf(value.ListAppend.Right, item)),
        _ => throw new ArgumentException("the value is empty", nameof(value)),
    };

    static AttributeValue Added(AttributeValue? before, AttributeValue added) => (before?.KindCase, added.KindCase) switch
    {
        (null, _) => added.Clone(),
        (Kind.N, Kind.N) => Sum(before!, added, isMinus: false),
        (Kind.Ss, Kind.Ss) => AttributeValues.TextSet(before!.Ss.Values.Concat(added.Ss.Values)),
        (Kind.Ns, Kind.Ns) => AttributeValues.NumberSet(before!.Ns.Values.Concat(added.Ns.Values).Select(TableNumber.Parse)),
        (Kind.Bs, Kind.Bs) => AttributeValues.BytesSet(before!.Bs.Values.Concat(added.Bs.Values)),
        _ => throw WrongType(),
    };

    /// <summary>Returns a set without the given members, or null if none remain, because a set cannot be empty.</summary>
    static AttributeValue? Without(AttributeValue set, AttributeValue members)
    {
        if (set.KindCase != members.KindCase) throw WrongType();
        var rest = set.KindCase switch
        {
            Kind.Ss => AttributeValues.TextSet(set.Ss.Values.Except(members.Ss.Values, StringComparer.Ordinal)),
            Kind.Ns => AttributeValues.NumberSet(set.Ns.Values.Except(members.Ns.Values, StringComparer.Ordinal).Select(TableNumber.Parse)),
            Kind.Bs => AttributeValues.BytesSet(set.Bs.Values.Except(members.Bs.Values)),
            _ => throw WrongType(),
        };
        return rest.Ss?.Values.Count > 0 || rest.Ns?.Values.Count > 0 || rest.Bs?.Values.Count > 0 ? rest : null;
    }

    static AttributeValue Sum(AttributeValue left, AttributeValue right, bool isMinus)
    {
        if (left.KindCase != Kind.N || right.KindCase != Kind.N) throw WrongType();
        var (a, b) = (left.ToNumber(), right.ToNumber());
        return TableNumber.TryAdd(a, isMinus ? -b : b, out var sum) is var problem and not NumberProblem.None
            ? throw new UpdateException(NumberProblems.Text(problem, ""))
            : AttributeValues.Number(sum);
    }

    static AttributeValue Joined(AttributeValue left, AttributeValue right) => left.KindCase == Kind.L && right.KindCase == Kind.L
        ? AttributeValues.List(left.L.Values.Concat(right.L.Values))
        : throw WrongType();

    static UpdateException WrongType() => new("An operand in the update expression has an incorrect data type");
}
