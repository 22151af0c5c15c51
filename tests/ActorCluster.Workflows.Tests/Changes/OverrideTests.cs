namespace ActorCluster.Workflows.Tests.Changes;

/// <summary>Steps change fields that their own code does not name.</summary>
public sealed class OverrideTests : ChangeTest
{
    [Fact]
    public async Task An_override_that_sets_fields_pauses()
    {
        await StartAsync(() => new PaysInOverride("ann", "bob"));

        await AssertPausesAsync("has changed '_last' and '_paid'");
    }

    [Fact]
    public async Task A_field_that_the_step_itself_only_reads_is_compared()
    {
        await StartAsync(() => new Open(async (flow, self) =>
        {
            await self.StepAfterReading(flow, () => self.Count += 5);
            return $"{self.Count}";
        }));

        await AssertPausesAsync("has changed 'Count'");
    }

    [Fact]
    public async Task A_helper_that_changes_the_workflow_pauses()
    {
        await StartAsync(() => new HasHelper(Gateway));

        await AssertPausesAsync("'cashier'");
        Assert.DoesNotContain("secret", await HistoryAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retry_does_not_see_what_a_failed_attempt_has_set()
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(() => new Open(async (flow, self) =>
        {
            await self.Step(flow, () => Gateway.LogIn() == "secret1" ? throw new TimeoutException($"{++self.Count}") : 0);
            return $"{self.Count}";
        }));

        await AssertCompletesAsync("0");
    }

    [Fact]
    public async Task The_discarded_changes_of_a_parallel_step_that_names_a_field_stay_its_own()
    {
        await StartAsync(() => new Open(async (flow, self) =>
        {
            await Task.WhenAll(self.DiscardAsync(flow, () => SleepAsync(20)), self.WaitAsync(flow, () => SleepAsync(10)));
            return $"{self.Count}";
        }));

        await AssertCompletesAsync("0");
    }

    interface IPayee
    {
        void Accept(string id);
    }

    sealed class Cashier(IPayee payee)
    {
        public int Pay(string id)
        {
            payee.Accept(id);
            return id.Length;
        }
    }

    [Workflow("main")]
    sealed class HasHelper(Gateway gateway) : Observed, IPayee
    {
        string _id = "";

        void IPayee.Accept(string id) => _id = id;

        protected override async Task<string> WorkAsync(WorkflowContext flow)
        {
            var cashier = new Cashier(this);
            await flow.Step("pay", _ => Task.FromResult(cashier.Pay(gateway.LogIn())));
            return _id;
        }
    }

    abstract class Template : Observed
    {
        public int Count { get; set; }

        public Task Step(WorkflowContext flow, Func<int> work)
        {
            Prepare(work);
            return flow.Step("work", _ => Task.FromResult(Work()));
        }

        public Task StepAfterReading(WorkflowContext flow, Func<int> work)
        {
            Prepare(work);
            return flow.Step("work", _ => Task.FromResult(Count + Work()));
        }

        public Task WaitAsync(WorkflowContext flow, Func<Task> wait) => flow.Step("wait", _ => Choose() is null ? Task.CompletedTask : wait());

        public Task DiscardAsync(WorkflowContext flow, Func<Task> wait) =>
            flow.Step("discard", _ => ++Count > 0 ? wait() : Task.CompletedTask, new() { DiscardsChanges = true });

        protected abstract void Prepare(Func<int> work);

        protected abstract int Work();

        protected abstract Mail Choose();
    }

    /// <summary>Lets a test supply the code of an override.</summary>
    [Workflow("main")]
    sealed class Open(Func<WorkflowContext, Open, Task<string>> code) : Template
    {
        readonly Mail _template = new() { Row = 7 };
        Func<int> _work = () => 0;

        protected override Task<string> WorkAsync(WorkflowContext flow) => code(flow, this);

        protected override void Prepare(Func<int> work) => _work = work;

        protected override int Work() => _work();

        protected override Mail Choose() => _template;
    }
}
