using System.Text.Json;
using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows.Tests.Changes;

namespace ActorCluster.Workflows.Tests.Released;

/// <summary>Continues instances from the histories that release 0.7.0 has recorded. Never record them again.</summary>
public sealed class RunningInstanceTests
{
    static readonly JsonElement Histories = JsonElement.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Released", "0.7.0.json")));

    readonly List<string> _effects = [];
    GrainCluster? _cluster;

    public static TheoryData<string> Names => [.. ChangeCases.Recorded.Keys];

    GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The simulation has not started.");

    IWorkflowHandle<Scripted> Run => Cluster.Client().Workflow<Scripted>("a");

    [Theory]
    [MemberData(nameof(Names))]
    public void A_recorded_change_is_applied(string name) => Simulate(async () =>
    {
        await ContinueAsync(name, ChangeCases.Recorded[name].Code);

        Assert.Equal(ChangeCases.Recorded[name].RunDirectly(), await Run.GetResultAsync());
    });

    [Fact]
    public void The_changes_of_an_override_are_applied() => Simulate(async () =>
    {
        await ContinueAsync("override", () => new PaysInOverride("ann", "bob"));

        Assert.Equal("annbob/bob", await Run.GetResultAsync());
    });

    [Fact]
    public void The_change_of_a_field_that_the_code_no_longer_has_pauses() => Simulate(async () =>
    {
        await ContinueAsync("override", () => new PaysWithoutFields());

        await AssertPausesAsync("'_paid'");
    });

    [Fact]
    public void A_change_that_two_outcomes_have_is_applied_once() => Simulate(async () =>
    {
        await ContinueAsync("parallel", (flow, _) => RunningCode.AddAsync(flow, () => Task.CompletedTask));

        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("2 1", await Run.GetResultAsync());
    });

    [Fact]
    public void Another_reference_to_an_object_that_lacks_its_change_pauses() => Simulate(async () =>
    {
        await ContinueAsync("replaced", (flow, _) => RunningCode.ReplaceAsync(flow));

        await Run.SignalAsync(new Approved("ann"));

        await AssertPausesAsync("the earlier object of 'lines'");
    });

    [Fact]
    public void A_loop_that_relies_on_recording_pauses_at_its_next_step_and_finishes_after_its_correction() => Simulate(async () =>
    {
        await ContinueAsync("loop", (flow, _) => RunningCode.PushAsync(flow, PushAsync, isCorrected: false));
        await Run.SignalAsync(new Approved("ann"));
        await AssertPausesAsync("The step 'push' has changed 'ids'");

        await DeployAsync(() => new Rebuilt((flow, _) => RunningCode.PushAsync(flow, PushAsync, isCorrected: true)));
        await Run.RestartAsync("push");

        Assert.Equal("100 101 102 103", await Run.GetResultAsync());
        Assert.Equal(["2", "2", "3"], _effects);
    });

    [Fact]
    public void A_loop_that_is_corrected_with_the_upgrade_neither_pauses_nor_repeats_a_step() => Simulate(async () =>
    {
        await ContinueAsync("loop", (flow, _) => RunningCode.PushAsync(flow, PushAsync, isCorrected: true));

        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("100 101 102 103", await Run.GetResultAsync());
        Assert.Equal(["2", "3"], _effects);
    });

    [Fact]
    public void A_correction_without_a_patch_pauses_and_names_the_patch() => Simulate(async () =>
    {
        await ContinueAsync("loop", async (flow, _) => $"{await flow.Step("push", _ => PushAsync(0))}");

        await AssertPausesAsync("behind flow.Patched");
    });

    [Fact]
    public void An_instance_keeps_the_cancellation_of_its_build_and_runs_its_refund() => Simulate(async () =>
    {
        await ContinueAsync("refund", (flow, _) => RunningCode.RefundAsync(flow, NoteAsync));
        var younger = Cluster.Client().Workflow<Scripted>("b");
        await younger.StartAsync("");
        await Task.Delay(TimeSpan.FromSeconds(5), Cluster.Time);

        await Run.CancelAsync();
        await younger.CancelAsync();

        Assert.Equal("refund", await Run.GetResultAsync());
        var skipped = await Assert.ThrowsAsync<WorkflowResultException>(() => younger.GetResultAsync());
        Assert.Contains("has skipped the step 'refund'", skipped.Message, StringComparison.Ordinal);
        Assert.Equal(["charge", "refund"], _effects);
    });

    [Fact]
    public void A_class_that_sets_StaysCanceled_applies_it_to_an_earlier_instance() => Simulate(async () =>
    {
        await ContinueAsync("refund", () => new Explicit((flow, _) => RunningCode.RefundAsync(flow, NoteAsync)));

        await Run.CancelAsync();

        Assert.Equal(WorkflowStatus.Canceled, (await Assert.ThrowsAsync<WorkflowResultException>(() => Run.GetResultAsync())).Info.Status);
    });

    void Simulate(Func<Task> test)
    {
        var options = new GrainSimulationOptions { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true };
        GrainSimulation.Run(seed: 1, _ => new GrainKinds().Add("workflow-main", () => new Importer()), cluster =>
        {
            _cluster = cluster;
            return test();
        }, options);
    }

    Task ContinueAsync(string name, Script code) => ContinueAsync(name, () => new Scripted(code));

    async Task ContinueAsync(string name, Func<Workflow> code)
    {
        var import = new GrainMethod<Wire.History, Wire.History>(
            Wire.History.Descriptor.FullName, GrainFormat.Protobuf<Wire.History>(), GrainFormat.Protobuf<Wire.History>());
        var history = Wire.History.Parser.ParseJson(Histories.GetProperty(name).GetRawText());

        // The simulation has its own clock, and would take long to wait for a day.
        foreach (var delay in history.Entries.Where(entry => entry.Kind == Wire.OperationKind.Delay)) delay.DueMs = 1;
        await Cluster.Client().CallAsync(import, "workflow-main", "a", history);
        await DeployAsync(code);
        await Run.ResumeAsync();
    }

    Task DeployAsync(Func<Workflow> code) => Cluster.DeployAsync(node: 0, new GrainKinds().AddWorkflows(code));

    async Task AssertPausesAsync(string reason)
    {
        var stopped = await Assert.ThrowsAsync<WorkflowResultException>(() => Run.GetResultAsync());
        Assert.Equal(WorkflowStatus.Paused, stopped.Info.Status);
        Assert.Contains(reason, stopped.Message, StringComparison.Ordinal);
    }

    async Task<int> PushAsync(int contact) => (await NoteAsync($"{contact}")).Length > 0 ? 100 + contact : 0;

    Task<string> NoteAsync(string effect)
    {
        _effects.Add(effect);
        return Task.FromResult(effect);
    }

    /// <summary>Stores a history as the grain of a workflow does.</summary>
    sealed class Importer : ReplicatedGrain<Wire.InstanceState>
    {
        public Importer()
        {
            var journal = GetList<Wire.Entry>("journal");
            On<Wire.History>(history =>
            {
                State.MergeFrom(history.State);
                foreach (var entry in history.Entries) journal.Add(entry);
                return history;
            });
        }
    }

    [Workflow("main", StaysCanceled = true)]
    sealed class Explicit(Script script) : Scripted(script);

    [Workflow("main")]
    sealed class PaysWithoutFields() : PaysAll(["ann", "bob"])
    {
        protected override Task PayAsync(string person) => Task.CompletedTask;

        protected override string Receipt() => "paid";
    }
}
