using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Copies;

[Grain("workshop")]
public interface IWorkshop : IGrain
{
    Task Plain(int script);

    [ReadOnly]
    Task Reading(int script);

    [Reentrant]
    Task Interleaved(int script);

    Task Count();

    IAsyncEnumerable<int> Stream();
}

public sealed class Job
{
    bool _isPaid;

    public bool IsDone { get; set; }

    public void Pay() => _isPaid = true;

    public bool IsPaid() => _isPaid;
}

public sealed class Tool
{
    public int Uses { get; set; }

    [System.Text.Json.Serialization.JsonIgnore]
    public Action? Used { get; set; }
}

public record Product(string Sku, decimal Price);

public sealed class Workshop
{
    public Product? Favorite { get; set; }

    public Tool? Tool { get; set; }

    public HashSet<Job>? Urgent { get; set; }

    public Dictionary<int, Job> ById { get; } = [];

    public List<string> Roles { get; set; } = [];

    public int[] Counts { get; } = new int[4];

    public int Messages { get; set; }
}

/// <summary>An object of the application that is neither a service nor a collection.</summary>
public sealed class Clipboard
{
    public Job? Job { get; set; }

    public List<string> Roles { get; } = [];
}

/// <summary>Gives scripts its protected members, and fields in which they can keep objects.</summary>
public sealed class WorkshopGrain(IReadOnlyList<Func<WorkshopGrain, Task>> scripts) : Grain<Workshop>, IWorkshop
{
    public new Workshop State => base.State;

    public new IReadOnlyList<GrainReminder> Reminders => base.Reminders;

    public DurableDictionary<int, Job> Jobs => GetDictionary<int, Job>("jobs");

    public DurableQueue<int> Queue => GetQueue<int>("queue");

    public Dictionary<int, Job> Cache { get; } = [];

    public Clipboard Clipboard { get; } = new();

    public TaskCompletionSource<Job> Handover { get; } = new();

    public object? Kept { get; set; }

    public void SendCount() => Send(to => to.Workshop(Identity).Count());

    public void RemindLater(string name) => Remind(name, TimeSpan.FromDays(1), to => to.Workshop(Identity).Count());

    public IDisposable StartTicks(Action tick) => StartTimer(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(10), tick);

    public new void RunInBackground(Func<BackgroundWork, Task> work) => base.RunInBackground(work);

    public Task Plain(int script) => scripts[script](this);

    public Task Reading(int script) => scripts[script](this);

    public Task Interleaved(int script) => scripts[script](this);

    public async IAsyncEnumerable<int> Stream()
    {
        var kept = Kept;
        while (kept is not null)
        {
            await Task.Yield();
            yield return State.Messages;
        }
    }

    public Task Count() => Task.FromResult(State.Messages++);
}
