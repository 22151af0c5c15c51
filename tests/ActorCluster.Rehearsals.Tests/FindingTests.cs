using System.Globalization;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Shop.Changed;
using Shop.Deployed;
using static ActorCluster.RehearsalOutcome;
using static ActorCluster.Rehearsals.Tests.ShopBackups;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>Each rehearsal runs on both backups of the shop. It must have no effect, and its report must quote no stored value.</summary>
public sealed class FindingTests(ShopBackups backups) : IClassFixture<ShopBackups>
{
    static readonly string[] Kinds = ["cart", "mailer", "ledger", "meter", "gauge", "workflow-checkout"];

    [Fact]
    public async Task The_deployed_build_passes_and_everything_is_read()
    {
        var report = await RehearseAsync(services => Register(services.AddGrain<Mailer>()), new() { SkippedKinds = ["gauge"] });

        Assert.Empty(report.Problems.Concat(report.Unchecked).Concat(report.Unread));
        Assert.Equal((Carts + 5, (Carts * (CartGrain.Purchases + 1)) + 1), (report.Grains, report.Items));
        Assert.Equal((Carts, (2 * Carts) + 1, 2), (report.Messages, report.Reminders, report.Workflows));
    }

    [Fact]
    public async Task Compatible_changes_pass() => Assert.Empty((await RehearseAsync<Compatible>("cart")).Problems);

    [Fact]
    public async Task A_renamed_member_loses_its_value()
    {
        var finding = Assert.Single((await RehearseAsync<RenamedMember>("cart")).Problems);

        Assert.Equal(("cart", LosesValue, Carts), (finding.Kind, finding.Outcome, finding.Count));
        Assert.Equal(
            "RenamedState does not declare the stored property 'Owner', and no value is stored for 'Customer'. "
                + "If it was renamed, add [WireName(\"Owner\")].",
            finding.Cause);
        Assert.Equal(3, finding.Examples.Count(example => example.StartsWith("cart-", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_rollback_keeps_the_later_members_of_states_items_and_messages()
    {
        var report = await RehearseAsync(
            services => services.AddGrain<EarlierCart>("cart").AddGrain<EarlierMeter>("meter"),
            new() { SkippedKinds = [.. Kinds.Except(["cart", "meter"])] });

        Assert.Empty(report.Problems.Concat(report.Unchecked));
        Assert.Equal(
            [
                "EarlierLine does not declare the stored property 'Price' in the collection 'history'.",
                "EarlierLine does not declare the stored property 'Price'.",
                "EarlierState does not declare the stored property 'Points'.",
                "google.protobuf.Empty does not declare the stored field 1.",
            ],
            report.Unread.Select(finding => finding.Cause));
        Assert.DoesNotContain("lose", report.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_changed_type_is_named_without_the_key_that_leads_to_it() =>
        AssertProblems(await RehearseAsync<ChangedType>("cart"), (Fails, Carts, @"cannot be read: \w+ at RetypedState\.Lines\[\*\]\.Price\.$"));

    [Fact]
    public async Task The_keys_of_a_former_dictionary_are_not_named() =>
        AssertProblems(await RehearseAsync<ClassForDictionary>("cart"), (LosesValue, Carts, "Points does not declare a stored property"));

    [Fact]
    public async Task A_protobuf_field_with_another_type_loses_its_value() =>
        AssertProblems(await RehearseAsync<ChangedField>("meter"), (LosesValue, 1, @"GrainRef\.kind has another type than the stored field 1"));

    [Fact]
    public async Task A_migration_runs_and_its_exception_is_named_without_the_message()
    {
        var rename = new GrainKindOptions().MigrateFrom<CartState, RenamedState>(0, old => new(old.Owner));
        var parse = new GrainKindOptions().MigrateFrom<CartState, RenamedState>(0, Migrations.ParseOwner);
        var incomplete = new GrainKindOptions().MigrateFrom<RenamedState, RenamedState>(0, old => old);

        AssertProblems(await RehearseAsync<RenamedMember>("cart", rename));
        AssertProblems(await RehearseAsync<RenamedMember>("cart", parse), (Fails, Carts, @"0 fails: FormatException in Changed\.cs, line \d+"));
        AssertProblems(await RehearseAsync<RenamedMember>("cart", incomplete), (Fails, Carts, "a property that RenamedState does not declare"));
    }

    [Fact]
    public async Task The_items_and_keys_of_collections_are_read() => AssertProblems(
        await RehearseAsync<ChangedCollections>("cart"),
        (Fails, Carts * CartGrain.Purchases, @"'history' cannot be read: \w+ at PricedLine\.Price"),
        (Fails, Carts, "'visits' cannot be read: OverflowException"));

    [Fact]
    public async Task A_collection_of_another_shape_fails_and_an_undeclared_one_is_listed()
    {
        var report = await RehearseAsync<OtherCollections>("cart");

        AssertProblems(report, (Fails, Carts, "'visits' is a dictionary .* declares a list or queue"));
        Assert.Contains("'history'", Assert.Single(report.Unchecked).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_events_of_a_journal_are_read() =>
        AssertProblems(await RehearseAsync<ChangedEvent>("ledger"), (Fails, 1, @"cannot be read: \w+ at Priced\.Amount"));

    [Fact]
    public async Task The_archived_events_of_a_protobuf_grain_are_read() =>
        AssertProblems(await RehearseAsync<ForgottenEvent>("gauge"), (Fails, 1, @"collection '\$events' cannot be read: NotDeployedException"));

    [Fact]
    public async Task A_class_without_a_state_loses_it_and_a_reminder_cannot_join_a_transaction() => AssertProblems(
        await RehearseAsync<Stateless>("cart"),
        (Fails, Carts, @"ICart\.Expire, whose attributes do not allow that"),
        (LosesValue, Carts, "no longer has a state"));

    [Fact]
    public async Task A_reminder_needs_its_method_and_its_arguments() => AssertProblems(
        await RehearseAsync<ChangedMethods>("cart"),
        (Fails, Carts, @"A reminder calls .*ICart\.Expire, which the class lacks"),
        (Fails, Carts, @"A reminder calls .*ICart\.Nudge with arguments that do not match"));

    [Fact]
    public async Task A_pending_message_needs_its_kind_and_its_arguments()
    {
        AssertProblems(await RehearseAsync(Register, Only("mailer")), (Fails, Carts, "A message is pending, but this build has no grain class"));
        AssertProblems(await RehearseAsync<RequiredArgument>("mailer"), (Fails, Carts, @"message calls .*IMailer\.Mail with arguments"));
    }

    [Fact]
    public async Task A_stored_grain_needs_its_kind() =>
        AssertProblems(await RehearseAsync(_ => { }, Only("cart")), (Fails, Carts, "A grain is stored, but this build has no grain class"));

    [Fact]
    public async Task A_reordered_workflow_pauses()
    {
        var report = await ReplayAsync<ReorderedSteps>();

        AssertProblems(report, (Pauses, 2, "The history has the step 'reserve' where the code begins the step 'charge'"));
        Assert.Equal(["long", "short"], report.Problems[0].Examples.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Neither_the_exception_of_a_workflow_nor_a_computed_step_name_is_quoted() => AssertProblems(
        await ReplayAsync<OtherOperations>(),
        (Pauses, 1, "does not reach its first operation"),
        (Pauses, 1, "an operation of the kind Step where the code begins the step 'close'"));

    [Fact]
    public async Task A_running_workflow_needs_its_version() => AssertProblems(await ReplayAsync<SecondVersion>(), (Pauses, 2, "lacks version 1"));

    [Fact]
    public async Task A_workflow_that_never_returns_ends_the_rehearsal()
    {
        using var release = new CancellationTokenSource();
        var rehearsal = RehearseAsync(
            services => services.AddSingleton(release).AddWorkflow<EndlessLoop>()
                .Configure<WorkflowOptions>(workflows => workflows.MaxBlockingTime = TimeSpan.FromMilliseconds(100)),
            Only("workflow-checkout"));

        var error = await Record.ExceptionAsync(() => rehearsal.WaitAsync(Soon));
        await release.CancelAsync();

        Assert.Contains("workflow-checkout/", Assert.IsType<TimeoutException>(error).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sample_checks_some_grains_and_reads_only_their_partitions()
    {
        var progress = new LastProgress();
        var options = Only("cart") with { Sample = 0.45, Progress = progress };
        var report = await RehearseAsync(services => services.AddGrain<RenamedMember>("cart"), options);

        Assert.InRange(report.Grains, 1, Carts - 1);
        Assert.Equal(report.Grains, Assert.Single(report.Problems).Count);
        Assert.Equal((1, 1), (progress.Value.Done, progress.Value.Partitions));
    }

    [Fact]
    public async Task A_started_test_node_can_be_rehearsed()
    {
        using var host = BackupSource.Build(_ => { }, services => Register(services.UseTestNode().AddGrain<Mailer>()));
        await host.StartAsync();

        var report = await Rehearsal.RunAsync(host.Services, backups.Of(isContinuous: false));

        Assert.Equal((0, 2), (report.Problems.Count, report.Workflows));
        await host.Services.GetRequiredService<IGrainCaller>().GetGrain<ILedger>("books").Book("after");
        await host.StopAsync();
    }

    [Fact]
    public async Task No_call_starts_the_node_of_a_rehearsed_host()
    {
        using var host = BackupSource.Build(_ => { }, services => Register(services.UseTestNode()));
        await Rehearsal.RunAsync(host.Services, backups.Of(isContinuous: false));

        var ledger = host.Services.GetRequiredService<IGrainCaller>().GetGrain<ILedger>("books");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ledger.Book("during"));
    }

    static RehearsalOptions Only(string kind) => new() { SkippedKinds = [.. Kinds.Where(other => other != kind)] };

    static void AssertProblems(RehearsalReport report, params (RehearsalOutcome Outcome, int Count, string Cause)[] expected)
    {
        Assert.True(report.Problems.Count == expected.Length, report.ToString());
        foreach (var (problem, (outcome, count, cause)) in report.Problems.Zip(expected))
        {
            Assert.Matches(cause, problem.Cause);
            Assert.Equal((outcome, count), (problem.Outcome, problem.Count));
        }
    }

    Task<RehearsalReport> ReplayAsync<TWorkflow>() where TWorkflow : Workflow =>
        RehearseAsync(services => services.AddWorkflow<TWorkflow>(), Only("workflow-checkout"));

    Task<RehearsalReport> RehearseAsync<TGrain>(string kind, GrainKindOptions? options = null) where TGrain : class =>
        RehearseAsync(services => services.AddGrain<TGrain>(kind, options), Only(kind));

    async Task<RehearsalReport> RehearseAsync(Action<IServiceCollection> register, RehearsalOptions options)
    {
        var manual = await RunAsync(isContinuous: false);
        var continuous = await RunAsync(isContinuous: true);
        Assert.Equal(WithoutTime(manual), WithoutTime(continuous));
        return manual;

        async Task<RehearsalReport> RunAsync(bool isContinuous)
        {
            var effects = new Effects();
            var backup = backups.Of(isContinuous);
            var files = Directory.GetFiles(backup);
            using var host = BackupSource.Build(node => node.Storage = !isContinuous, services =>
            {
                register(services);
                services.AddSingleton(effects);
            });

            var report = await Rehearsal.RunAsync(host.Services, backup, options);

            Assert.Empty(effects);
            Assert.Equal(files, Directory.GetFiles(backup));
            Assert.DoesNotContain(Secret, report.ToString(), StringComparison.Ordinal);
            return report;
        }

        static string WithoutTime(RehearsalReport report) => string.Create(
            CultureInfo.InvariantCulture, $"{string.Join('\n', report.Problems)} {(report.Grains, report.Items, report.Messages, report.Workflows)}");
    }

    sealed class LastProgress : IProgress<BackupProgress>
    {
        public BackupProgress Value { get; private set; }

        public void Report(BackupProgress value) => Value = value;
    }
}
