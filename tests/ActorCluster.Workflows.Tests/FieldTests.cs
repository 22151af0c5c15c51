using ActorCluster.Simulation.Grains;
using Receipt = ActorCluster.Workflows.Tests.KeptChangeTests.Receipt;

namespace ActorCluster.Workflows.Tests;

public sealed class FieldTests
{
    [Fact]
    public async Task A_replay_has_the_changes_to_own_fields_and_leaves_injected_objects_alone()
    {
        var sent = new List<int>();
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => new Paying(sent, new Provider())));
        var run = test.Workflow<Paying>("a");

        await run.StartAsync([5, 7]);

        Assert.Equal("12 12 2 12", await run.GetResultAsync());
        Assert.Equal([5, 7], sent);
    }

    sealed class Provider
    {
        public Stack<int> Charges { get; } = new();
    }

    abstract class Audited : Workflow<int[], string>
    {
        protected List<int> Trail { get; } = [];

        protected void Audit(int payment) => Trail.Add(payment);
    }

    [Workflow("paying")]
    sealed class Paying(List<int> sent, Provider provider) : Audited
    {
        readonly Receipt _receipt = new();
        readonly List<int> _lines = [];
        readonly List<int> _sent = sent;
        int _count;

        public override async Task<string> RunAsync(WorkflowContext flow, int[] input)
        {
            foreach (var payment in input) await flow.Step("pay", _ => PayAsync(payment));
            await flow.Delay(TimeSpan.FromDays(1));
            return $"{_receipt.Sum()} {_lines.Sum()} {_count} {Trail.Sum()}";
        }

        Task PayAsync(int payment)
        {
            provider.Charges.Push(payment);
            _sent.Add(payment);
            _lines.Add(payment);
            _count++;
            Audit(payment);
            return _receipt.RecordAsync(payment);
        }
    }
}
