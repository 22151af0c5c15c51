using System.Text;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Testing.Transactions;

/// <summary>
/// Checks whether a history of transactions over lists is strictly serializable. A list reveals the order of its appends, so the order of writes, and
/// of reads relative to writes, is known without a search. These dependencies and the real-time order form the edges of a graph, and a cycle in the
/// graph is a violation (Kingsbury and Alvaro, "Elle", 2020). The check is linear in the size of the history.
/// </summary>
static class ListAppendChecker
{
    /// <returns>A description of the violation, or null if there is none.</returns>
    public static string? Check(IReadOnlyList<ListTransaction> history) => new Search(history).Run();

    sealed class Search(IReadOnlyList<ListTransaction> history)
    {
        /// <summary>The adjacency lists: first one per transaction, then one for each instant at which a transaction begins or ends.</summary>
        readonly List<List<(int To, string Why)>> _edges = [.. history.Select(_ => new List<(int, string)>())];
        readonly Dictionary<(string List, long Value), int> _writers = [];

        public string? Run()
        {
            for (var i = 0; i < history.Count; i++)
            {
                foreach (var step in history[i].Steps)
                {
                    if (step.Appended is { } value && !_writers.TryAdd((step.List, value), i))
                        throw new ArgumentException($"{value} is appended to {step.List} by two transactions", nameof(history));
                }
            }

            var reads = history
                .SelectMany((t, i) =>
                    t.Outcome == OperationOutcome.Ok ? t.Steps.Where(s => s.Read is not null).Select(s => (s.List, By: i, Values: s.Read!)) : [])
                .ToLookup(r => r.List, r => (r.By, r.Values), StringComparer.Ordinal);
            foreach (var list in reads)
                if (Order(list.Key, [.. list]) is { } wrong) return wrong;
            OrderByTime();
            return FindCycle() is { } cycle ? Describe(cycle) : null;
        }

        string? Order(string list, IReadOnlyList<(int By, IReadOnlyList<long> Values)> reads)
        {
            var longest = reads.MaxBy(r => r.Values.Count);
            var order = new List<int>();
            foreach (var value in longest.Values)
            {
                if (!_writers.TryGetValue((list, value), out var writer))
                    return $"{list} has {value}, which no transaction appended, or has it twice: {history[longest.By]}";
                if (history[writer].Outcome == OperationOutcome.NotExecuted)
                    return $"{list} has {value} from a transaction that was not executed: {history[writer]}";
                _writers.Remove((list, value));
                order.Add(writer);
            }

            for (var i = 1; i < order.Count; i++) Add(order[i - 1], order[i], $"appended to {list} before");
            // Appends that no read observed come after all observed appends.
            var unseen = _writers.Where(w => w.Key.List == list && history[w.Value].Outcome == OperationOutcome.Ok).Select(w => w.Value).ToList();
            if (order.Count > 0) unseen.ForEach(w => Add(order[^1], w, $"appended to {list} before"));
            foreach (var (by, values) in reads)
            {
                if (!values.SequenceEqual(longest.Values.Take(values.Count)))
                    return $"{list} was read in two orders: {history[by]}; {history[longest.By]}";
                if (values.Count > 0) Add(order[values.Count - 1], by, $"was seen in {list} by");
                if (values.Count < order.Count) Add(by, order[values.Count], $"did not see in {list}");
                else unseen.ForEach(w => Add(by, w, $"did not see in {list}"));
            }

            return null;
        }

        void OrderByTime()
        {
            var moments = new SortedDictionary<long, Action<int>>();
            for (var i = 0; i < history.Count; i++)
            {
                var (at, transaction) = (i, history[i]);
                if (transaction.Outcome == OperationOutcome.NotExecuted) continue;
                moments.Add(transaction.Invoked, moment => Add(moment, at, ""));
                if (transaction.Returned != long.MaxValue) moments.Add(transaction.Returned, moment => Add(at, moment, "ended before"));
            }

            foreach (var connect in moments.Values)
            {
                _edges.Add([]);
                var moment = _edges.Count - 1;
                if (moment > history.Count) Add(moment - 1, moment, "");
                connect(moment);
            }
        }

        void Add(int from, int to, string why)
        {
            if (from != to) _edges[from].Add((to, why));
        }

        /// <summary>
        /// Finds a cycle by depth-first search: reaching a node that is on the current path closes one. Returns the shortest cycle through that node.
        /// </summary>
        IReadOnlyList<(int From, string Why)>? FindCycle()
        {
            var state = new byte[_edges.Count]; // 1: on the current path; 2: leads to no cycle
            var way = new Stack<(int Node, int Next)>();
            for (var start = 0; start < _edges.Count; start++)
            {
                if (state[start] != 0) continue;
                way.Push((start, 0));
                while (way.TryPop(out var at))
                {
                    state[at.Node] = 1;
                    if (at.Next == _edges[at.Node].Count)
                    {
                        state[at.Node] = 2;
                        continue;
                    }

                    way.Push(at with { Next = at.Next + 1 });
                    var to = _edges[at.Node][at.Next].To;
                    if (state[to] == 1) return ShortestBackTo(to);
                    if (state[to] == 0) way.Push((to, 0));
                }
            }

            return null;
        }

        List<(int From, string Why)> ShortestBackTo(int node)
        {
            var reached = new Dictionary<int, (int From, string Why)>();
            var next = new Queue<int>([node]);
            while (!reached.ContainsKey(node))
            {
                var from = next.Dequeue();
                foreach (var (to, why) in _edges[from])
                    if (reached.TryAdd(to, (from, why))) next.Enqueue(to);
            }

            var cycle = new List<(int, string)>();
            var at = node;
            do
            {
                cycle.Add(reached[at]);
                at = reached[at].From;
            }
            while (at != node);
            cycle.Reverse();
            return cycle;
        }

        string Describe(IReadOnlyList<(int From, string Why)> cycle)
        {
            var text = new StringBuilder("no order of the transactions explains what they saw:");
            foreach (var (from, why) in cycle.Where(c => c.From < history.Count)) text.Append($"\n  {history[from]}\n    {why}");
            return text.Append("\n  the first").ToString();
        }
    }
}
