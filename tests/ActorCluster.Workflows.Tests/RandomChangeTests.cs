using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Tests;

[Trait(Suite.Name, Suite.Full)]
public sealed class RandomChangeTests : WorkflowTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replay_has_the_objects_that_plain_code_would_have_or_pauses(bool replays)
    {
        Options.ReplaysAfterEveryOperation = replays;
        var completed = 0;
        foreach (var seed in Enumerable.Range(1, 50))
        {
            Code = async (flow, _) =>
            {
                var result = await EditAsync(seed, edit => flow.Step("edit", _ => edit()));
                await flow.Delay(TimeSpan.FromMinutes(1));
                return result;
            };
            var run = Test.Workflow<Scripted>($"{seed}");
            await run.StartAsync("");
            Advance(70);

            // The serializer rejects some of the values that contain an object twice.
            if ((await run.GetInfoAsync()).Reason?.Contains(" separate ", StringComparison.Ordinal) == true) continue;
            Assert.Equal(await EditAsync(seed, edit => edit()), await run.GetResultAsync());
            completed++;
        }

        Assert.InRange(completed, 35, 50);
    }

    [Fact]
    public async Task The_changes_of_steps_on_parallel_threads_are_all_recorded()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<Saving>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        using var host = builder.Build();
        await host.StartAsync(Soon);
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Saving>("a");

        await run.StartAsync(300);

        Assert.Equal(300, await run.GetResultAsync(Soon));
        var replayed = new Saving();
        WorkflowReplay.Verify(await run.GetHistoryAsync(), replayed);
        Assert.Equal(Enumerable.Range(1, 300), replayed.Rows.Select(row => row.Number));
        await host.StopAsync(Soon);
    }

    static async Task<string> EditAsync(int seed, Func<Func<Task>, Task> inStep)
    {
        var root = new Node { Children = { new(), new(), new() }, Next = new() };
        var seen = new List<Node>();
        foreach (var round in Enumerable.Range(100 * seed, 6))
        {
            // The code keeps references that no step has captured, and makes every third edit itself.
            seen = Reach([root, .. seen]);
            await (round % 3 == 0 ? Edit(root, new Random(round)) : inStep(() => Edit(root, new Random(round))));
        }

        var all = Reach(seen);
        return string.Join('\n', all.Select(node => $"{node.Number} {node.Pair.Number} {string.Join(',', node.Parts().Select(IndexOf))}"));

        int IndexOf(Node? node) => all.IndexOf(node!);
    }

    static Task Edit(Node root, Random random)
    {
        var nodes = Reach([root]);
        for (var edit = 0; edit < 4; edit++)
        {
            var node = nodes[random.Next(nodes.Count)];
            var other = nodes[random.Next(nodes.Count)];
            if (random.Next(2) == 0) other = new Node { Number = random.Next(100), Next = random.Next(3) == 0 ? other : null };
            Action[] edits =
            [
                () => node.Number++,
                () => node.Next = other,
                () => node.Next = null,
                () => node.Pair = (edit, new Node { Next = other }),
                () => node.Children.Insert(random.Next(node.Children.Count + 1), other),
                () => node.Children.RemoveRange(0, node.Children.Count / 2),
                () => node.Children.Reverse(),
                () => node.ByKey[random.Next(2)] = other,
                () => node.ByKey.Remove(random.Next(2)),
            ];
            edits[random.Next(edits.Length)]();
        }

        return Task.CompletedTask;
    }

    static List<Node> Reach(List<Node> roots)
    {
        var nodes = roots.Distinct().ToList();
        for (var at = 0; at < nodes.Count; at++) nodes.AddRange([.. nodes[at].Parts().OfType<Node>().Except(nodes)]);
        return nodes;
    }

    public sealed class Node
    {
        public int Number { get; set; }

        public Node? Next { get; set; }

        public (int Number, Node? Node) Pair { get; set; }

        public List<Node> Children { get; } = [];

        public Dictionary<int, Node> ByKey { get; } = [];

        public Node?[] Parts() => [Next, Pair.Node, ByKey.GetValueOrDefault(0), ByKey.GetValueOrDefault(1), .. Children];
    }

    [Workflow("saving")]
    sealed class Saving : Workflow<int, int>
    {
        public List<Node> Rows { get; } = [];

        public override async Task<int> RunAsync(WorkflowContext flow, int input)
        {
            Rows.AddRange(Enumerable.Range(0, input).Select(_ => new Node()));
            await Task.WhenAll(Enumerable.Range(0, input).Select(async index =>
            {
                await flow.Step("save", _ => SaveAsync(Rows[index], index + 1));
                Rows[index].Next = new();
            }));
            return Rows.Count(row => row.Number > 0);
        }

        static async Task SaveAsync(Node row, int number)
        {
            await Task.Delay(number % 40);
            row.Number += number;
        }
    }
}
