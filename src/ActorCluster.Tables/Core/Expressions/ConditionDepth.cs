using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Expressions;

/// <summary>
/// Rewrites a condition that alternates AND and OR too deeply into an equivalent shallow one. Protobuf parsers stop at 100 levels, of which
/// each AND or OR takes two and a value up to 63. The result uses no new messages, so replicas of every release can apply it.
/// </summary>
static class ConditionDepth
{
    /// <summary>The maximum number of AND and OR levels in a condition that is sent to a partition.</summary>
    public const int MaxLevels = TableLimits.ConditionLevels;

    /// <summary>Returns an equivalent condition of at most <see cref="MaxLevels"/> levels, or null if that would be too large.</summary>
    /// <param name="condition">A condition in which NOT applies only to comparisons and functions.</param>
    public static Condition? Limit(Condition condition)
    {
        if (DepthOf(condition) <= MaxLevels) return condition;
        var root = Node.Of(condition);
        // A PartiQL statement finds its key among the operands of the outermost AND, so that level is preserved if possible.
        var limited = (root.IsAnd ? LimitEach(root.Operands, MaxLevels - 1) : null) is { } operands
            ? Node.Join(isAnd: true, operands)
            : Limit(root, MaxLevels);
        return limited?.Bytes <= Limits.MaxTableRequestBytes ? limited.Condition : null;
    }

    static int DepthOf(Condition condition) =>
        (condition.All ?? condition.Any) is { } joined ? 1 + joined.Conditions_.Select(DepthOf).DefaultIfEmpty().Max() : 0;

    /// <summary>
    /// Distributes AND over OR along the path through the largest operands, which becomes a single OR of ANDs. An operand off that path has
    /// at most half of the comparisons and gets two levels fewer, so 12 levels hold any 189 comparisons; 300 operators allow 150.
    /// </summary>
    static Node? Limit(Node node, int levels)
    {
        if (node.Depth <= levels) return node;
        if (levels < 2) return null;
        var alternatives = new List<Node>();
        var pending = new Queue<(Node Part, Node[] Guards)>([(node, [])]); // Each entry stands for "guards AND part".
        while (pending.TryDequeue(out var next))
        {
            var (part, guards) = next;
            if (part.Depth <= levels - 2)
            {
                alternatives.Add(Node.Join(isAnd: true, [.. guards, part]));
            }
            else if (!part.IsAnd)
            {
                if (TruncateEach(part, levels - 3, guards) is { } top) alternatives.Add(Node.Join(isAnd: true, [.. guards, top]));
            }
            else
            {
                var (largest, others) = part.SplitLargest();
                if (LimitEach(others, levels - 2) is not { } limited) return null;
                pending.Enqueue((largest, [.. guards, .. limited]));
            }
        }

        return Node.Join(isAnd: false, alternatives);

        // Returns the top levels of a part, in which everything deeper counts as false and becomes pending. Null stands for false.
        // Keeping these levels together means that the guards are repeated once for all of them.
        Node? Truncate(Node part, int depth, Node[] guards)
        {
            if (part.Depth <= depth) return part;
            if (depth > 0 && !part.IsAnd) return TruncateEach(part, depth - 1, guards);
            if (depth > 0 && part.SplitLargest() is var (largest, others) && Array.TrueForAll(others, other => other.Depth < depth))
                return Truncate(largest, depth - 1, [.. guards, .. others]) is { } top ? Node.Join(isAnd: true, [.. others, top]) : null;
            pending.Enqueue((part, guards));
            return null;
        }

        Node? TruncateEach(Node any, int depth, Node[] guards) =>
            any.Operands.Select(operand => Truncate(operand, depth, guards)).OfType<Node>().ToArray() is { Length: > 0 } kept
                ? Node.Join(isAnd: false, kept)
                : null;
    }

    static List<Node>? LimitEach(IEnumerable<Node> nodes, int levels)
    {
        var limited = new List<Node>();
        foreach (var node in nodes)
        {
            if (Limit(node, levels) is not { } shallow) return null;
            limited.Add(shallow);
        }

        return limited;
    }

    /// <summary>A condition with its measures. Alternatives share their guards, so each node caches its size.</summary>
    sealed class Node(Condition condition, IReadOnlyList<Node> operands)
    {
        /// <summary>The tags and lengths that enclose one condition within another.</summary>
        const int FramingBytes = 10;

        public Condition Condition => condition;

        public IReadOnlyList<Node> Operands { get; } = operands;

        public bool IsAnd => condition.All is not null;

        public int Depth { get; } = operands.Count == 0 ? 0 : 1 + operands.Max(operand => operand.Depth);

        public long Comparisons { get; } = operands.Count == 0 ? 1 : operands.Sum(operand => operand.Comparisons);

        public long Bytes =>
            field > 0 ? field : field = FramingBytes + (Operands.Count == 0 ? condition.CalculateSize() : Operands.Sum(o => o.Bytes));

        public (Node Largest, Node[] Others) SplitLargest()
        {
            var largest = Operands.MaxBy(operand => operand.Comparisons)!;
            return (largest, [.. Operands.Where(operand => operand != largest)]);
        }

        public static Node Of(Condition condition) => new(condition, (condition.All ?? condition.Any)?.Conditions_.Select(Of).ToArray() ?? []);

        public static Node Join(bool isAnd, IReadOnlyList<Node> operands)
        {
            if (operands is [var only]) return only;
            var joined = new Conditions { Conditions_ = { operands.Select(operand => operand.Condition) } };
            return new Node(isAnd ? new Condition { All = joined } : new Condition { Any = joined }, operands);
        }
    }
}
