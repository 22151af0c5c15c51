using ActorCluster.Workflows.Wire;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Rehearsals.Tests;

public sealed class RecordedChangeTests
{
    [Fact]
    public async Task An_instance_whose_history_has_recorded_changes_is_listed()
    {
        using var backup = new WrittenBackup();
        var change = new Change { Path = { "rows", "0" }, Value = "17", Before = 1 };
        backup.Write([InstanceOf("plain", new Entry()), InstanceOf("recorded", new Entry { Changed = { "rows" }, Changes = { change } })]);
        using var host = BackupSource.Build(_ => { }, services => services.AddWorkflow<Saving>());

        var report = await Rehearsal.RunAsync(host.Services, backup.Folder);

        Assert.Equal((0, 2), (report.Problems.Count, report.Workflows));
        var listed = Assert.Single(report.Unchecked);
        Assert.Equal(["recorded"], listed.Examples);
        Assert.Contains("behind flow.Patched", listed.Cause, StringComparison.Ordinal);
    }

    static Protocol.Grains.GrainState InstanceOf(string id, Entry outcome)
    {
        var scheduled = new Entry { Position = 2, Type = EntryType.Scheduled, Operation = 1, Kind = OperationKind.Step, Name = "save" };
        outcome.MergeFrom(new Entry(scheduled) { Position = 3, Type = EntryType.OperationCompleted, Value = "0" });
        using var journal = new MemoryStream();
        foreach (var entry in (Entry[])[new() { Position = 1, Value = "0" }, scheduled, outcome]) entry.WriteDelimitedTo(journal);
        var state = new InstanceState { Status = Status.Running, Version = 1, Entries = 3, ShortJournal = ByteString.CopyFrom(journal.ToArray()) };
        return new(WrittenBackup.Grain("workflow-saving", id, "")) { State = state.ToByteString() };
    }

    [Workflow("saving")]
    sealed class Saving : Workflow<int, int>
    {
        public override async Task<int> RunAsync(WorkflowContext flow, int input)
        {
            var rows = new List<int>();
            await flow.Step("save", _ => Task.FromResult(rows.Count));
            await flow.Delay(TimeSpan.FromDays(1));
            return rows.Count;
        }
    }
}
