namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>Each case records a contract, edits the source, and checks the verdict.</summary>
public class ContractChangeTests
{
    const string Shop = """
        namespace Shop;
        public interface ICart : IGrain
        {
            Task<Total> Add(string sku, int count);
            Task Pay(Card card);
            Task Wrap(int size, string? note);
            [WireAlias("Empty"), WireRemoved("all")] Task Clear([WireAdded] int keep = 1);
        }
        public record Total(int Sum, int Tax);
        public record Card(string Number, short Pin);
        public enum Status { Open, Paid }
        [JsonConverter(typeof(JsonStringEnumConverter))] public enum Color { Red, Blue }
        public abstract record Note;
        public record Sketch(int Width) : Note;
        [JsonDerivedType(typeof(Circle), "round")] public abstract record Shape;
        public record Circle : Shape;
        public record Line(int Units, Status Status, Color Color, (int, Note) Pair, Shape Shape, Line? Next);
        public record Visit(long Ticks);
        public class Stored
        {
            int _points;
            public Dictionary<string, List<Line>> Lines { get; } = [];
            public int? Edits { get; set; }
            public int Twice => _points * 2;
        }
        [Grain("order")] public class OrderGrain : Grain<Stored> { object Log => GetList<Visit>("visits"); }
        static class Setup { static void Run(IServiceCollection s) => s.AddGrain<OrderGrain>(new GrainKindOptions { StateVersion = 2 }); }
        """;

    static readonly string Recorded = ContractBuild.Record(Shop);

    [Theory]
    [InlineData("interface ICart", "interface IBasket", "[WireName(\"Shop.ICart\")]")]
    [InlineData("public interface", "[Grain(\"basket\")] public interface", "[Grain(\"cart\")]")]
    [InlineData(": IGrain", ": IGrainWithGuidKey", "Derive it from IGrain")]
    [InlineData("Task Pay", "Task Pay(); Task Pay", "[WireName(\"Pay\")]")]
    [InlineData("Task Pay", "Task Charge", "[WireName(\"Pay\")]")]
    [InlineData("int count", "int quantity", "[WireName(\"count\")]")]
    [InlineData(", string? note", "", "[WireRemoved(\"note\")]")]
    [InlineData("Task Wrap(int size, ", "[WireRemoved(\"size\")] Task Wrap(", "Make it optional, deploy")]
    [InlineData("int count", "int count, bool gift", "a default value and [WireAdded]")]
    [InlineData("string? note", "string note", "Keep it optional")]
    [InlineData("keep = 1", "keep = 2", "the default value (1)")]
    [InlineData("WireAlias(\"Empty\"), ", "", "Keep [WireAlias(\"Empty\")]")]
    [InlineData(", WireRemoved(\"all\")", "", "Keep [WireRemoved(\"all\")]")]
    [InlineData("int count", "string count", "from int to string")]
    [InlineData("Task<Total>", "Task", "add a method that returns")]
    [InlineData("int Sum", "long Sum", "Shop.Total.Sum changed from int to long")]
    [InlineData(", int Tax", "", "[JsonIgnore]")]
    [InlineData("string Number", "string Pan", "[WireName(\"Number\")]")]
    [InlineData("int Units", "int Count", "[WireName(\"Units\")]")]
    [InlineData("_points", "_score", "[WireName(\"_points\")]")]
    [InlineData("int Width", "string Width", "StateVersion = 3 and Migrate")]
    [InlineData("int? Edits", "int Edits", "from int? to int")]
    [InlineData("List<Line>", "HashSet<Line>", "set<Shop.Line>")]
    [InlineData("Line? Next);", "Line? Next) { public required int Age { get; init; } }", "is now required")]
    [InlineData("Open, Paid", "Open, Held, Paid", "Declare it as Paid = 1")]
    [InlineData("Open, Paid", "Open", "[Obsolete] Paid = 1")]
    [InlineData("Red, Blue", "Red, Navy", "[JsonStringEnumMemberName(\"Blue\")]")]
    [InlineData("[JsonConverter(typeof(JsonStringEnumConverter))]", "", "now written by number")]
    [InlineData("Sketch", "Drawing", "Keep the class and its name")]
    [InlineData("\"round\"", "\"circle\"", "Keep the discriminator")]
    [InlineData("record Visit", "abstract record Visit", "became abstract")]
    [InlineData("\"order\"", "\"purchase\"", "[Grain(\"order\")]")]
    [InlineData("(new GrainKindOptions", "(\"purchase\", new GrainKindOptions", "kind 'order'")]
    [InlineData("StateVersion = 2", "StateVersion = 1", "Keep StateVersion = 2")]
    [InlineData("\"visits\"", "\"log\"", "collection 'visits'")]
    [InlineData("long Ticks", "int Ticks", "move the items")]
    public void An_incompatible_change_is_an_error_that_names_the_fix_until_it_is_accepted(string from, string to, string fix)
    {
        var changed = Edit(Shop, from, to);
        var error = Assert.Single(ContractBuild.Run(changed, Recorded).Diagnostics);
        Assert.Equal("ACTOR015", error.Id);
        Assert.Contains(fix, error.GetMessage(), StringComparison.Ordinal);
        Assert.Empty(ContractBuild.Run(changed, Recorded, "update").Written);
        Assert.Empty(ContractBuild.Run(changed, ContractBuild.Run(changed, Recorded, "accept").Written).Diagnostics);
    }

    [Theory]
    [InlineData("public interface ICart", "[WireName(\"Shop.ICart\")] public interface IBasket")]
    [InlineData("Task Pay", "[WireName(\"Pay\")] ValueTask Charge")]
    [InlineData("string sku, int count", "[WireName(\"count\")] int quantity, string sku")]
    [InlineData("int Units", "[property: JsonPropertyName(\"Units\")] int Count")]
    [InlineData("int Units", "[property: WireName(\"Units\")] int Count")]
    [InlineData("int Units", "[WireName(\"Units\")] int Count")]
    [InlineData("Red, Blue", "Red, [JsonStringEnumMemberName(\"Blue\")] Navy")]
    [InlineData("List<Line>", "Line[]")]
    [InlineData("Twice", "Double")]
    [InlineData("int _points;", "int _points; public int Points => _points;")]
    [InlineData("_points", "m_points")]
    [InlineData("{ StateVersion = 2 }", "().MigrateFrom<Card, Total>(0, _ => null!).MigrateFrom<Total, Stored>(1, _ => new())")]
    [InlineData("OrderGrain", "PurchaseGrain")]
    [InlineData("(new GrainKindOptions { StateVersion = 2 });", "(O); const uint V = 2; static GrainKindOptions O = new() { StateVersion = V };")]
    public void A_change_that_leaves_the_contract_as_it_is_needs_no_update(string from, string to) =>
        Assert.Empty(ContractBuild.Run(Edit(Shop, from, to), Recorded).Diagnostics);

    [Theory]
    [InlineData("namespace Shop", "namespace Store.Carts")]
    [InlineData("Task Pay", "Task Ship(); Task<int> Pay")]
    [InlineData("Task Pay", "[WireAlias(\"Pay\")] Task Charge")]
    [InlineData("Card card", "Card means")]
    [InlineData("int count", "long? count, [WireAdded] bool gift = false")]
    [InlineData("Task Wrap(int size, string? note)", "[WireRemoved(\"note\")] Task Wrap(int size)")]
    [InlineData("short Pin", "[property: JsonIgnore] short Pin, string Name")]
    [InlineData("Stored", "OrderState")]
    [InlineData("Circle", "Disk")]
    [InlineData("int Units, ", "")]
    [InlineData("int Units", "long Units, string Name")]
    [InlineData("Open, Paid", "Open, Settled, Held")]
    [InlineData("Red, Blue", "Blue, Red")]
    public void A_compatible_change_is_a_warning_until_it_is_recorded(string from, string to)
    {
        var changed = Edit(Shop, from, to);
        Assert.Equal("ACTOR016", Assert.Single(ContractBuild.Run(changed, Recorded).Diagnostics).Id);
        Assert.Empty(ContractBuild.Run(changed, ContractBuild.Record(changed, Recorded)).Diagnostics);
    }

    [Fact]
    public void A_higher_state_version_permits_a_change_to_the_state_but_not_to_a_collection()
    {
        var migrated = Edit(Edit(Shop, "StateVersion = 2", "StateVersion = 3"), "int Units", "string Units");
        Assert.Contains("version=3", ContractBuild.Record(migrated, Recorded), StringComparison.Ordinal);
        Assert.Equal("ACTOR015", Assert.Single(ContractBuild.Run(Edit(migrated, "long Ticks", "bool Ticks"), Recorded).Diagnostics).Id);
    }

    [Fact]
    public void A_removed_member_cannot_return_with_another_type()
    {
        var file = ContractBuild.Record(Edit(Shop, "int Units, ", ""), Recorded);
        var error = Assert.Single(ContractBuild.Run(Edit(Shop, "int Units", "string Units"), file).Diagnostics);
        Assert.Equal(("ACTOR015", 16), (error.Id, error.Location.GetLineSpan().StartLinePosition.Line));
    }

    static string Edit(string source, string from, string to)
    {
        Assert.Contains(from, source, StringComparison.Ordinal);
        return source.Replace(from, to, StringComparison.Ordinal);
    }
}
