// This file is compiled against 0.4.0 to write the data, and against the current libraries to read it. Do not change it: it stands for a
// user's program that stays as it is.
using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades.ReleaseA9154996;

public sealed record Purchased(int Amount);

public sealed class NotesState
{
    public List<string> Notes { get; set; } = [];
}

[Grain(StoredKinds.Diary)]
public interface IStoredDiary : IGrain
{
    Task Note(string text);

    [ReadOnly]
    Task<List<string>> Show();
}

public sealed class StoredDiaryGrain : Grain<NotesState>, IStoredDiary
{
    public Task Note(string text)
    {
        State.Notes.Add(text);
        return Task.CompletedTask;
    }

    public Task<List<string>> Show() => Task.FromResult(State.Notes);
}

public sealed class PurchasesState
{
    public List<int> Amounts { get; set; } = [];
}

[Grain(StoredKinds.Purchases)]
public interface IStoredPurchases : IGrain
{
    [ReadOnly]
    Task<List<int>> Show();
}

public sealed class StoredPurchasesGrain : Grain<PurchasesState>, IStoredPurchases
{
    public static readonly KeyedTopic Topic = new("stored-purchases") { Shards = 2 };

    public StoredPurchasesGrain() => OnEvents<Purchased>(Topic, events =>
    {
        if (Identity == BrokenKey) throw new InvalidOperationException("The handler is broken.");
        State.Amounts.AddRange(events.Select(purchase => purchase.Value.Amount));
    });

    public string? BrokenKey { get; init; }

    public Task<List<int>> Show() => Task.FromResult(State.Amounts);
}

public sealed record RendererView(int Frames, string[] Rows);

[Grain(StoredKinds.Renderer)]
public interface IStoredRenderer : IGrain
{
    Task Render(string row);

    Task RenderAt(DateTimeOffset due);

    [ReadOnly]
    Task<RendererView> Show();
}

public sealed class RendererState
{
    public int Frames { get; set; }
}

[KindOptions(Placement = $"InRole:{Role}")]
public sealed class StoredRendererGrain : Grain<RendererState>, IStoredRenderer
{
    public const string Role = "gpu";

    public Task Render(string row)
    {
        State.Frames++;
        GetList<string>("rows").Add(row);
        return Task.CompletedTask;
    }

    public Task RenderAt(DateTimeOffset due)
    {
        RemindAt("render", due, grains => grains.StoredRenderer(Identity).Render("reminded"));
        return Task.CompletedTask;
    }

    public Task<RendererView> Show() => Task.FromResult(new RendererView(State.Frames, [.. GetList<string>("rows")]));
}

public sealed record VisitorView(int Visits, string[] Pages, Epoch Epoch);

[Grain(StoredKinds.Visitor)]
public interface IStoredVisitor : IGrain
{
    Task Visit(string page);

    /// <summary>Sends a message with an idempotency key to the diary that has the same identity.</summary>
    Task Report();

    Task VisitAt(DateTimeOffset due);

    [ReadOnly]
    Task<VisitorView> Show();
}

public sealed class StoredVisitorGrain : InMemoryGrain, IStoredVisitor
{
    int _visits;

    public Task Visit(string page)
    {
        _visits++;
        GetList<string>("pages").Add(page);
        return Task.CompletedTask;
    }

    public Task Report()
    {
        Send(grains => grains.Once($"report-{Identity}").StoredDiary(Identity).Note("reported"));
        Send(grains => grains.StoredDiary(Identity).Note("sent"));
        return Task.CompletedTask;
    }

    public Task VisitAt(DateTimeOffset due)
    {
        RemindAt("visit", due, grains => grains.StoredVisitor(Identity).Visit("reminded"));
        return Task.CompletedTask;
    }

    public Task<VisitorView> Show() => Task.FromResult(new VisitorView(_visits, [.. GetList<string>("pages")], Epoch));
}

public static class StoredKinds
{
    public const string Diary = "stored-diary";
    public const string Purchases = "stored-purchases";
    public const string Renderer = "stored-renderer";
    public const string Visitor = "stored-visitor";

    /// <summary>A subscriber that the release hosted only in the early round, so that it lags by the late events.</summary>
    public const string Lagging = "stored-lagging";

    public static GrainKinds ForEarlyRound() => ForLateRound().Add<StoredPurchasesGrain>(Lagging);

    public static GrainKinds ForLateRound() =>
        Common(isRelease: true).Add(Purchases, () => new StoredPurchasesGrain { BrokenKey = StoredContents.ParkedKey });

    public static GrainKinds All() => Common(isRelease: false).Add<StoredPurchasesGrain>(Purchases).Add<StoredPurchasesGrain>(Lagging);

    static GrainKinds Common(bool isRelease) => new GrainKinds()
        .Add<StoredDiaryGrain>(Diary)
        .Add<StoredRendererGrain>(Renderer)
        .Add<StoredVisitorGrain>(Visitor)
        .AddWorkflows(() => new StoredOrder(isRelease));
}
