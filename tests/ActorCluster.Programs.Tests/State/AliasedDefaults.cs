namespace Programs.State;

public interface IMailbox : IGrain
{
    Task<string[]> Create(string[] folders);
}

/// <summary>A serializer that populates collections duplicates the default folder, and every folder that the alias returns.</summary>
public sealed class MailboxState
{
    public List<string> Folders { get; set; } = ["inbox"];
    public List<string> Labels => Folders;
}

public sealed class MailboxGrain : Grain<MailboxState>, IMailbox
{
    public Task<string[]> Create(string[] folders)
    {
        State.Labels.AddRange(folders);
        return Task.FromResult(State.Folders.ToArray());
    }
}

sealed class AliasedDefaults : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var mailbox = run.Grain<IMailbox>();
        if (!run.IsRestarted) await mailbox.Create([.. run.Items.Select(i => $"old{i}")]);
        foreach (var n in run.CallNumbers) Assert.Equal(1 + run.Size + n, (await mailbox.Create([$"new{n}"])).Length);
    }
}
