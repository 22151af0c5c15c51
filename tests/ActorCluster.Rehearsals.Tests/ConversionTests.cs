using System.Collections.Immutable;
using Shop.Holders;
using static ActorCluster.RehearsalOutcome;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>The new build can read these grains, but may get other values than the stored ones.</summary>
public sealed class ConversionTests : IDisposable
{
    readonly WrittenBackup _backup = new();

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task A_type_that_cannot_hold_a_value_loses_it()
    {
        AssertFinding(await ReadAsync<HashSet<string>>("""["a","a","b"]"""), LosesValue, ".Value drops some of the stored elements.");
        AssertFinding(await ReadAsync<float>("1234567.89"), LosesValue, ".Value cannot hold a stored value exactly.");
        AssertFinding(await ReadAsync<double>("9007199254740993"), LosesValue, ".Value cannot hold a stored value exactly.");
        AssertFinding(await ReadAsync<Dictionary<string, List<Price>>>("""{"a":[{"Amount":1},{"Amount":1234567.89}]}"""), LosesValue, "Price.Amount");
    }

    [Fact]
    public async Task A_value_that_the_class_replaces_is_listed()
    {
        AssertFinding(await ReadAsync<Invoice>("""{"Net":10,"Total":12}"""), Unchecked, "gives Invoice.Total another value than the stored one.");
        AssertFinding(await ReadAsync<Contact>("""{"Email":"ann@example.org"}"""), Unchecked, "Contact.Email");
    }

    [Fact]
    public async Task The_same_value_in_another_form_passes()
    {
        RehearsalFinding[][] findings =
        [
            await ReadAsync<HashSet<string>>("""["b","a"]"""),
            await ReadAsync<ImmutableHashSet<string>>("""["e","d","c","b","a"]"""),
            await ReadAsync<SortedDictionary<string, float>>("""{"b":0.1,"a":19.90}"""),
            await ReadAsync<decimal>("1E+3"),
            await ReadAsync<Guid>("\"3430B28F-C298-4294-AB74-D146C13DB605\""),
            await ReadAsync<DateTime>("\"2026-03-01T00:30:00+02:15\""),
            await ReadAsync<List<Care>>("""[1,"doctor"]"""),
            await ReadAsync<Invoice>("""{"Net":10,"Total":20,"Age":1}"""),
            await ReadAsync<Contact>("""{"Email":"ANN@EXAMPLE.ORG"}"""),
        ];

        Assert.All(findings, Assert.Empty);
    }

    [Theory]
    [InlineData("""{"Owner":"a","Cents":1,"Email":"b"}""", "Unread Email")]
    [InlineData("""{"Customer":"a","Cents":1}""", "LosesValue Customer")]
    [InlineData("""{"Customer":"a","Cents":1,"Limit":5,"Tags":[]}""", "LosesValue Customer, Unread Limit, Unread Tags")]
    [InlineData("""{"Customer":null,"Cents":1,"Limit":5}""", "Unread Customer, Unread Limit")]
    [InlineData("""{"Owner":"a","Balance":{"Cents":1}}""", "Unchecked Balance")]
    public async Task Only_a_property_that_a_missing_member_replaces_is_lost(string stored, string expected)
    {
        var findings = await ReadAsync<Wallet>(stored);

        Assert.Equal(expected, string.Join(", ", findings.Select(finding => $"{finding.Outcome} {finding.Cause.Split('\'')[1]}")));
    }

    [Fact]
    public async Task A_member_that_may_be_omitted_is_only_a_suspect()
    {
        AssertFinding(await ReadAsync<Note>("""{"Id":1,"Body":"a"}"""), Unchecked, "'Body', and no value is stored for 'Text'");
        AssertFinding(await ReadAsync<Note>("""{"Id":1,"IsPinned":true}"""), Unread, "'IsPinned'.");
    }

    [Fact]
    public async Task A_renamed_private_field_does_not_pass() =>
        Assert.NotEqual(Unread, Assert.Single(await ReadAsync<Counter>("""{"Name":"a","_count":3}""")).Outcome);

    [Fact]
    public async Task An_identity_needs_the_spelling_of_its_key()
    {
        AssertFinding(await RehearseAsync<GuidHolderGrain>("3430b28f-c298-4294-ab74-d146c13db605", "1"), LosesValue, "another spelling");
        AssertFinding(await RehearseAsync<GuidHolderGrain>("alice", "1"), Unchecked, "The identity is not a key of the class");
        AssertFinding(await RehearseAsync<NumberedHolderGrain>("007+eu", "1"), LosesValue, "another spelling");
        Assert.Empty(await RehearseAsync<GuidHolderGrain>("3430b28fc2984294ab74d146c13db605", "1"));
        Assert.Empty(await RehearseAsync<NumberedHolderGrain>("-7+eu", "1"));
    }

    static void AssertFinding(RehearsalFinding[] findings, RehearsalOutcome outcome, string cause)
    {
        Assert.Contains(cause, Assert.Single(findings).Cause, StringComparison.Ordinal);
        Assert.Equal(outcome, findings[0].Outcome);
    }

    Task<RehearsalFinding[]> ReadAsync<T>(string value) => RehearseAsync<HolderGrain<T>>("a", value);

    async Task<RehearsalFinding[]> RehearseAsync<TGrain>(string identity, string value) where TGrain : class
    {
        _backup.Write([WrittenBackup.Grain("holder", identity, $$"""{"Value":{{value}}}""")]);
        using var host = BackupSource.Build(_ => { }, services => services.AddGrain<TGrain>("holder"));
        var report = await Rehearsal.RunAsync(host.Services, _backup.Folder);
        Assert.Equal(1, report.Grains);
        return [.. report.Problems, .. report.Unchecked, .. report.Unread];
    }
}
