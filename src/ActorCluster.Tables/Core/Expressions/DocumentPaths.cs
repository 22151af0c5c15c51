using System.Globalization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Kind = ActorCluster.Protocol.Tables.AttributeValue.KindOneofCase;

namespace ActorCluster.Tables.Expressions;

/// <summary>Gets, sets and removes values at document paths.</summary>
static class DocumentPaths
{
    /// <summary>A path to a top-level attribute.</summary>
    public static DocumentPath To(string name) => new() { Steps = { new PathStep { Name = name } } };

    /// <summary>The value at a path, or null.</summary>
    public static AttributeValue? Find(this Item item, DocumentPath path)
    {
        var value = item.Find(path.Steps[0].Name);
        for (var i = 1; i < path.Steps.Count && value is not null; i++) value = Step(value, path.Steps[i]);
        return value;
    }

    /// <summary>Sets the value at a path. An index beyond the end of a list appends.</summary>
    /// <returns>Whether the parent is a map or list that can hold the value.</returns>
    public static bool TrySet(this Item item, DocumentPath path, AttributeValue value)
    {
        var last = path.Steps[^1];
        if (path.Steps.Count == 1)
        {
            item.Set(last.Name, value);
            return true;
        }

        var parent = Parent(item, path);
        switch (last.StepCase, parent?.KindCase)
        {
            case (PathStep.StepOneofCase.Name, Kind.M):
                parent!.M.Set(last.Name, value);
                return true;
            case (PathStep.StepOneofCase.Index, Kind.L):
                var list = parent!.L.Values;
                if (last.Index < list.Count) list[(int)last.Index] = value;
                else list.Add(value);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Removes the value at a path if it exists.</summary>
    /// <returns>Whether the parent is a map or list that could hold the value.</returns>
    public static bool TryRemove(this Item item, DocumentPath path)
    {
        var last = path.Steps[^1];
        if (path.Steps.Count == 1)
        {
            item.Remove(last.Name);
            return true;
        }

        var parent = Parent(item, path);
        switch (last.StepCase, parent?.KindCase)
        {
            case (PathStep.StepOneofCase.Name, Kind.M):
                parent!.M.Remove(last.Name);
                return true;
            case (PathStep.StepOneofCase.Index, Kind.L):
                if (last.Index < parent!.L.Values.Count) parent.L.Values.RemoveAt((int)last.Index);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Returns an item's values at the given paths, within their enclosing maps and lists. Lists are compacted.</summary>
    public static Item Project(this Item item, IReadOnlyList<DocumentPath> paths)
    {
        var some = new Item();
        foreach (var top in paths.GroupBy(p => p.Steps[0].Name, StringComparer.Ordinal))
            if (item.Find(top.Key) is { } value && Project(value, [.. top], 1) is { } projected) some.Set(top.Key, projected);
        return some;
    }

    /// <summary>Returns Amazon DynamoDB's error message for paths that overlap or conflict, or null if none do.</summary>
    public static string? ClashAmong(IReadOnlyList<DocumentPath> paths)
    {
        for (var second = 1; second < paths.Count; second++)
        {
            for (var first = 0; first < second; first++)
            {
                if (ClashOf(paths[first], paths[second]) is { } clash)
                    return $"Two document paths {clash} with each other; must remove or rewrite one of these paths; path one: {Shown(paths[first])}, "
                        + $"path two: {Shown(paths[second])}";
            }
        }

        return null;
    }

    /// <summary>Formats a path for error messages: <c>[a, [0], b]</c>.</summary>
    public static string Shown(DocumentPath path) => $"[{string.Join(", ", path.Steps.Select(s =>
        s.StepCase == PathStep.StepOneofCase.Name ? s.Name : string.Create(CultureInfo.InvariantCulture, $"[{s.Index}]")))}]";

    static string? ClashOf(DocumentPath one, DocumentPath two)
    {
        for (var i = 0; i < Math.Min(one.Steps.Count, two.Steps.Count); i++)
        {
            if (one.Steps[i].StepCase != two.Steps[i].StepCase) return "conflict";
            if (!one.Steps[i].Equals(two.Steps[i])) return null;
        }

        return "overlap";
    }

    static AttributeValue? Project(AttributeValue value, IReadOnlyList<DocumentPath> paths, int depth)
    {
        if (paths.Any(p => p.Steps.Count == depth)) return value;
        if (value.KindCase == Kind.M)
        {
            var map = new Item();
            foreach (var next in paths.Where(p => p.Steps[depth].StepCase == PathStep.StepOneofCase.Name).GroupBy(
                p => p.Steps[depth].Name,
                StringComparer.Ordinal))
                if (value.M.Find(next.Key) is { } inner && Project(inner, [.. next], depth + 1) is { } projected) map.Set(next.Key, projected);
            return map.Names.Count > 0 ? AttributeValues.Map(map) : null;
        }

        if (value.KindCase != Kind.L) return null;
        var list = new List<AttributeValue>();
        foreach (var next in paths.Where(p => p.Steps[depth].StepCase == PathStep.StepOneofCase.Index).GroupBy(p => p.Steps[depth].Index).OrderBy(
            g => g.Key))
            if (next.Key < value.L.Values.Count && Project(value.L.Values[(int)next.Key], [.. next], depth + 1) is { } projected) list.Add(projected);
        return list.Count > 0 ? AttributeValues.List(list) : null;
    }

    static AttributeValue? Parent(Item item, DocumentPath path)
    {
        var value = item.Find(path.Steps[0].Name);
        for (var i = 1; i < path.Steps.Count - 1 && value is not null; i++) value = Step(value, path.Steps[i]);
        return value;
    }

    static AttributeValue? Step(AttributeValue value, PathStep step) => (step.StepCase, value.KindCase) switch
    {
        (PathStep.StepOneofCase.Name, Kind.M) => value.M.Find(step.Name),
        (PathStep.StepOneofCase.Index, Kind.L) when step.Index < value.L.Values.Count => value.L.Values[(int)step.Index],
        _ => null,
    };
}
