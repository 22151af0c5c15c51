namespace ActorCluster.Generator.Tests;

/// <summary>Tests the warning for a grain call that differs when its handler runs again.</summary>
public sealed class UnstableCallTests
{
    const string Charge = "await Grains.Card(\"a\").Put(Now);";

    const string Shared = """
        using System.Threading;
        using ActorCluster.Cluster.Tests.Typed;
        using Google.Protobuf.WellKnownTypes;
        public record Sale(string Sku, DateTimeOffset At);
        public record Event(DateTime At);
        public record Paid(int Cents) : Event(DateTime.UtcNow);
        public class Note { public Guid Id { get; init; } = Guid.NewGuid(); [JsonIgnore] public DateTime Seen { get; set; } = DateTime.Now; }
        public class Line { public Line(string sku) { Sku = sku; At = DateTime.UtcNow; } public string Sku; public DateTime At; }
        public class Bill { public int Cents { get; set; } public DateTimeOffset At { get; set; } public List<Sale> Sales { get; } = []; }
        public interface IClock { DateTime Read(); }
        class Clock : IClock { public DateTime Read() => DateTime.UtcNow; }
        public interface ICard : IGrain
        {
            Task Put(object value, CancellationToken ct = default);
            Task<int> Quote(object value);
            [ReadOnly] Task Check(object value);
            [Repeatable] Task Touch(object value);
            [OneWay] void Ping(object value);
        }
        class Card : InMemoryGrain, ICard
        {
            public async Task Put(object value, CancellationToken ct) { }
            [ReadOnly] public async Task<int> Quote(object value) => 0;
            public async Task Check(object value) { }
            public async Task Touch(object value) { }
            public void Ping(object value) { }
        }
        static class Helpers
        {
            public static Task Stamp(this ICard card) => card.Put(DateTime.Now);
            public static T Second<T>(object first, T second) => second;
            public static void Date(Bill bill) => bill.At = DateTimeOffset.Now;
            public static int Endless(int n) => Endless(n) + Endless(n + 1);
        }
        """;

    [Theory]
    [InlineData("await card.Put(DateTime.UtcNow);", "DateTime.UtcNow")]
    [InlineData("await card.Put(Now);", "ReplicatedGrain.Now")]
    [InlineData("await card.Put(Turn.Current!.Now.AddDays(1).Ticks);", "Turn.Now")]
    [InlineData("await card.Put(time.GetUtcNow());", "TimeProvider.GetUtcNow")]
    [InlineData("await card.Put(Guid.CreateVersion7());", "Guid.CreateVersion7")]
    [InlineData("await card.Put(Random.Shared.Next(6) + 1);", "Random.Next")]
    [InlineData("await card.Put(_random.Next());", "Random.Next")]
    [InlineData("await card.Put(new Random(Environment.TickCount).Next());", "Random.Next")]
    [InlineData("var bytes = new byte[8]; Random.Shared.NextBytes(bytes); await card.Put(new Guid(bytes));", "Random.NextBytes")]
    [InlineData("await card.Put(names[Random.Shared.Next(2)]);", "Random.Next")]
    [InlineData("var id = Guid.NewGuid(); var text = $\"order-{id:N}\"; await card.Put(text);", "Guid.NewGuid")]
    [InlineData("var text = \"a\"; text += Guid.NewGuid(); text += \"b\"; await card.Put(text);", "Guid.NewGuid")]
    [InlineData("var text = new System.Text.StringBuilder(); text.Append(1).Append(Now); await card.Put(text.ToString());", "Now")]
    [InlineData("await card.Put(new Sale(\"a\", Now));", "Now")]
    [InlineData("await card.Put(new Sale(\"a\", Now) with { Sku = \"b\" });", "Now")]
    [InlineData("await card.Put(new Paid(1));", "DateTime.UtcNow")]
    [InlineData("await card.Put(new Note());", "Guid.NewGuid")]
    [InlineData("await card.Put(new Line(\"a\"));", "DateTime.UtcNow")]
    [InlineData("await card.Put(new Bill { Sales = { new(\"a\", Now) } });", "Now")]
    [InlineData("await card.Put(new GrainReminder(\"of another project\", Now, false));", "Now")]
    [InlineData("await card.Put(Timestamp.FromDateTimeOffset(Now));", "Now")]
    [InlineData("await card.Put((1, Now));", "Now")]
    [InlineData("await card.Put(names.Select(name => new Sale(name, Now)).ToList());", "Now")]
    [InlineData("await Task.WhenAll(names.Select(name => Grains.Card(name).Put(Now)));", "Now")]
    [InlineData("await card.Put(flag ? Now : State.At);", "Now")]
    [InlineData("State.At = Now; await card.Put(State);", "Now")]
    [InlineData("await card.Put(Helpers.Second(1, Now));", "Now")]
    [InlineData("var bill = new Bill(); Helpers.Date(bill); await card.Put(bill);", "DateTimeOffset.Now")]
    [InlineData("await card.Stamp();", "DateTime.Now")]
    [InlineData("await card.Put(clock.Read());", "DateTime.UtcNow")]
    [InlineData("var at = Now; await Local(); Task Local() => card.Put(at);", "Now")]
    [InlineData("await card.Put(Helpers.Endless(1) + Now.Second);", "Now")]
    [InlineData("await Grains.Account(\"a\").DepositAsync(new() { Cents = Now.Ticks });", "Now")]
    [InlineData("await Grains.CallAsync<Empty>(\"card\", \"a\", new Int64Value { Value = Now.Ticks });", "Now")]
    public Task An_unstable_argument_is_reported(string body, string input) =>
        MisuseBuild.AssertWarningAsync(HandlerWith(body), "ACTOR073", $"{input} for an argument of ");

    [Theory]
    [InlineData("await Grains.Card(Guid.NewGuid().ToString()).Put(1);")]
    [InlineData("var other = Grains.GetGrain<ICard>($\"card-{Guid.NewGuid()}\"); await other.Put(1);")]
    [InlineData("Grains.Card($\"{Guid.NewGuid()}\").Ping(1);")]
    [InlineData("await Grains.Account($\"{Guid.NewGuid()}\").DisownAsync();")]
    [InlineData("await Grains.CallAsync<Empty>(\"card\", $\"{Guid.NewGuid()}\", new Empty());")]
    public Task An_unstable_identity_is_reported(string body) =>
        MisuseBuild.AssertWarningAsync(HandlerWith(body), "ACTOR073", "Shop uses Guid.NewGuid for the identity of the grain");

    [Fact]
    public async Task The_warning_is_in_the_grain_and_names_the_remedies()
    {
        var found = Assert.Single(await MisuseBuild.RunAsync(HandlerWith("await card.Stamp();")));
        Assert.Equal("card.Stamp()", (await found.Location.SourceTree!.GetTextAsync()).ToString(found.Location.SourceSpan));
        Assert.Contains("Use Turn.Current.RequestedAt or Turn.Current.NewGuid(), or mark the called method with [Repeatable]", found.GetMessage());
    }

    [Theory]
    [InlineData("await Grains.Card($\"{Turn.Current!.NewGuid()}\").Put(new Sale(Turn.Current.Id, Turn.Current.RequestedAt));")]
    [InlineData("await card.Check(Now); await card.Touch(Now); await card.Quote(Now); card.Ping(Now);")]
    [InlineData("await Grains.Account($\"{Guid.NewGuid()}\").BalanceAsync();")]
    [InlineData("Send(to => to.Card($\"{Guid.NewGuid()}\").Put(Now)); Remind(\"r\", TimeSpan.Zero, to => to.Card(\"a\").Put(Now));")]
    [InlineData("StartTimer(TimeSpan.Zero, TimeSpan.Zero, () => card.Put(Now)); RunInBackground(_ => card.Put(Now));")]
    [InlineData("await Grains.RunTransactionAsync(() => card.Put(Now));")]
    [InlineData("var sale = new Sale(\"a\", Now); await Grains.Card(sale.Sku).Put(sale.Sku);")]
    [InlineData("await card.Put(new GrainReminder(\"of another project\", Now, false).Name);")]
    [InlineData("await card.Put(new Sale(\"a\", Now) with { At = Turn.Current!.RequestedAt });")]
    [InlineData("await card.Put(new Note { Id = Turn.Current!.NewGuid() });")]
    [InlineData("await card.Put(new Line(\"a\").Sku); await card.Put(new Paid(1).GetType().Name);")]
    [InlineData("State.At = Now; await card.Put(State.Cents); await card.Put(this.AsReference<IShop>());")]
    [InlineData("await card.Put(State.At); State.At = Now;")]
    [InlineData("if (flag) { State.At = Now; return; } await card.Put(State.At);")]
    [InlineData("var at = Now; at = default; await card.Put(at);")]
    [InlineData("State.Sales.Add(new(\"a\", Now)); await card.Put(State.Sales.Count); await card.Put(State.Sales.Select(s => s.Sku).ToList());")]
    [InlineData("await card.Put(Helpers.Second(Now, 1));")]
    [InlineData("await card.Put(await card.Quote(Now));")]
    [InlineData("if (Now > State.At) await card.Put(Now > State.At);")]
    [InlineData("await card.Put(new Random(42).Next());")]
    [InlineData("await card.Put(1, new CancellationTokenSource(State.At - Now).Token);")]
    [InlineData("await Task.Delay(Random.Shared.Next(9)); await card.Put(nameof(DateTime.Now));")]
    [InlineData("\n#pragma warning disable ACTOR073\nawait card.Put(Now);")]
    public async Task A_call_that_is_safe_to_make_again_is_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(HandlerWith(body)));

    [Theory]
    [InlineData("class Shop : Grain<Bill> { public Shop() => OnEvent<Sale>(async sale => { @ }); }")]
    [InlineData("class Shop : InMemoryGrain { public Shop() => On<Empty>(Buy); async Task Buy(Empty message) { @ } }")]
    [InlineData("class Shop : AccountBase<AccountState> { protected override async Task DisownAsync(CancellationToken ct) { @ } }")]
    [InlineData("abstract class Base : Grain<Bill>, IShop { public async Task Buy() { @ } } class Shop : Base;")]
    [InlineData("class Shop : Grain<Bill>, IShop { async Task IShop.Buy() { @ } }")]
    [InlineData("[Reentrant] class Shop : Grain<Bill>, IShop { public async Task Buy() { @ State.Cents++; } }")]
    public Task Every_form_of_handler_is_checked(string code) => MisuseBuild.AssertWarningAsync(ProgramWith(code), "ACTOR073", "ICard.Put");

    [Theory]
    [InlineData("class Page { Task Open(IGrainCaller grains) => grains.Card($\"{Guid.NewGuid()}\").Put(DateTime.Now); }")]
    [InlineData("class Shop : Grain<Bill>, IShop { [Transaction] public async Task Buy() { await Pay(); } async Task Pay() { @ } }")]
    [InlineData("class Shop : Grain<Bill>, IShop { [AtMostOnce] public async Task Buy() { @ } }")]
    [InlineData("interface IOnce : IGrain { [AtMostOnce] Task Buy(); } class Shop : Grain<Bill>, IOnce { public async Task Buy() { @ } }")]
    [InlineData("interface IFree : IGrain { [Repeatable] Task Buy(); } class Shop : Grain<Bill>, IFree { public async Task Buy() { @ } }")]
    [InlineData("interface ISafe : IShop { [Transaction] new Task Buy(); } "
        + "abstract class Base : Grain<Bill>, IShop { public async Task Buy() { @ } } class Shop : Base, ISafe;")]
    [InlineData("class Shop : Grain<Bill> { public Shop() => OnEvent<Sale>([Transaction] async (sale) => { @ }); }")]
    [InlineData("class Shop : Grain<Bill> { protected override async Task OnActivateAsync(CancellationToken ct) { @ } }")]
    [InlineData("[Reentrant] class Shop : Grain<Bill>, IShop { public async Task Buy() { State.Cents++; @ } }")]
    [InlineData("class Shop : AccountBase<AccountState> { [ReadOnly] protected override void AddOwner(Owner owner) { } "
        + "protected override Task DisownAsync(CancellationToken ct) => Grains.Account(\"a\").AddOwnerAsync(new() { Name = $\"{Now}\" }); }")]
    [InlineData("class Fixed : IClock { public DateTime Read() => default; } "
        + "class Shop(IClock clock) : Grain<Bill>, IShop { public Task Buy() => Grains.Card(\"a\").Put(clock.Read()); }")]
    public async Task Other_code_is_not_reported(string code) => Assert.Empty(await MisuseBuild.RunAsync(ProgramWith(code)));

    [Fact]
    public async Task Helpers_with_exponentially_many_paths_end_the_search()
    {
        var levels = Enumerable.Range(0, 7).Select(i => $"int F{i}() => {string.Join(" + ", Enumerable.Repeat($"F{i + 1}()", 40))};");
        var members = $"{string.Concat(levels)} int F7() => 1; public async Task Buy() {{ @ await Grains.Card(\"a\").Put(F0()); }}";
        await MisuseBuild.AssertWarningAsync(ProgramWith($"class Shop : Grain<Bill>, IShop {{ {members} }}"), "ACTOR073", "ICard.Put");
    }

    static string ProgramWith(string code) => Shared + "interface IShop : IGrain { Task Buy(); }" + code.Replace("@", Charge);

    static string HandlerWith(string body) => Shared + $$"""
        public interface IShop : IGrain { Task Buy(ICard card, string[] names, bool flag); }
        class Shop(TimeProvider time, IClock clock) : Grain<Bill>, IShop
        {
            readonly Random _random = new(1);
            public async Task Buy(ICard card, string[] names, bool flag) { {{body}} }
        }
        """;
}
