namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostic for an indexed property whose value can change while the state stays the same.</summary>
public sealed class UnstableIndexTests
{
    [Theory]
    [InlineData("=> Due < DateTime.UtcNow;", "the clock (DateTime.UtcNow)")]
    [InlineData("{ get { return Due < DateTimeOffset.Now; } }", "the clock (DateTimeOffset.Now)")]
    [InlineData("{ get => Due < TimeProvider.System.GetUtcNow(); }", "the clock (TimeProvider.GetUtcNow)")]
    [InlineData("=> Age.Days > 0; TimeSpan Age => Since(Due); static TimeSpan Since(DateTime at) => DateTime.Today - at;", "the clock")]
    [InlineData("=> new[] { Due }.Any(at => at < DateTime.Now);", "the clock")]
    [InlineData("=> new[] { Due }.Any(IsPast); bool IsPast<T>(T at) => DateTime.Now.Equals(at);", "the clock")]
    [InlineData("=> Due < Started; static readonly DateTime Started = DateTime.UtcNow;", "the clock")]
    [InlineData("=> Random.Shared.Next() > 0;", "randomness")]
    [InlineData("=> new Random().Next() > 0;", "randomness")]
    [InlineData("=> Guid.NewGuid() == default;", "randomness (Guid.NewGuid)")]
    [InlineData("=> Cutoff < DateTime.Now; static DateTime Cutoff;", "the clock")]
    public Task An_unstable_input_is_reported(string getter, string input) =>
        MisuseBuild.AssertErrorAsync(BillWith(getter), "ACTOR051", $"Bill.IsOverdue becomes stale, because the property depends on {input}");

    [Theory]
    [InlineData("=> Due < Cutoff; static DateTime Cutoff;")]
    [InlineData("=> Due < Cutoff; static DateTime Cutoff { get; set; }")]
    public Task A_static_member_that_can_be_set_is_a_warning(string getter) =>
        MisuseBuild.AssertWarningAsync(BillWith(getter), "ACTOR051", "mutable static state (Bill.Cutoff)");

    [Theory]
    [InlineData("=> Due.Year < 2020; public TimeSpan Age => DateTime.UtcNow - Due;")]
    [InlineData("{ get; set; } = DateTime.UtcNow.Year > 2020;")]
    [InlineData("=> Due < Cutoff.AddDays(Days); const int Days = 3; static readonly DateTime Cutoff = DateTime.UnixEpoch;")]
    [InlineData("=> Due.DayOfWeek == DayOfWeek.Monday && nameof(DateTime.Now) != string.Empty;")]
    [InlineData("=> new Random(Due.Day).Next() > 0;")]
    [InlineData("=> IsEven(Due.Day); static bool IsEven(int n) => n == 0 || !IsEven(n - 1);")]
    public async Task A_function_of_the_state_is_not_reported(string getter) => Assert.Empty(await MisuseBuild.RunAsync(BillWith(getter)));

    [Theory]
    [InlineData("[GrainIndex(\"Due\", \"IsOverdue\")] class Bill : Term;")]
    [InlineData("[GrainIndex(\"Term.IsOverdue\", \"Missing.Member\")] class Bill { public Term? Term { get; set; } }")]
    [InlineData("[GrainIndex(\"IsOverdue\")] class BillGrain : Grain<Term>;")]
    public Task The_properties_of_a_composite_index_are_checked(string declaration) => MisuseBuild.AssertErrorAsync(
        "class Term { public DateTime Due { get; set; } public bool IsOverdue => Due < DateTime.UtcNow; }" + declaration,
        "ACTOR051",
        "Term.IsOverdue");

    [Fact]
    public async Task The_error_can_be_suppressed() =>
        Assert.Empty(await MisuseBuild.RunAsync("#pragma warning disable ACTOR051\n" + BillWith("=> Due < DateTime.UtcNow;")));

    static string BillWith(string getter) =>
        $$"""class Bill { public DateTime Due { get; set; } = DateTime.UtcNow; [Indexed] public bool IsOverdue {{getter}} }""";
}
