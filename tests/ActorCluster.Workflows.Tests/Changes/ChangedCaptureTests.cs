using System.Data;
using System.Threading.Channels;
using System.Xml.Linq;
using NodaTime;

namespace ActorCluster.Workflows.Tests.Changes;

/// <summary>A step that changes what it has captured pauses its instance in the first run, without any replay.</summary>
public sealed class ChangedCaptureTests : ChangeTest
{
    static readonly Dictionary<string, ChangeCases.Case> NotData = new()
    {
        ["stream"] = ChangeCases.Of(() => new MemoryStream(), stream => stream.WriteByte(1), stream => stream.Length),
        ["XML"] = ChangeCases.Of(() => new XElement("order"), xml => xml.Add(new XElement("line")), xml => xml),
        ["XML document"] = ChangeCases.Of(() => new System.Xml.XmlDocument(), xml => xml.LoadXml("<a/>"), xml => xml.OuterXml),
        ["writer"] = ChangeCases.Of(() => new StringWriter(), text => text.Write('a'), text => text),
        ["table"] = ChangeCases.Of(() => new DataTable(), table => table.Rows.Add(), table => table.Rows.Count),
        ["time zone"] = ChangeCases.Of(() => DateTimeZoneProviders.Tzdb["Europe/Berlin"], zone => zone.GetUtcOffset(default), zone => zone.Id),
        ["random"] = ChangeCases.Of(() => new Random(1), random => random.Next(), random => random.Next()),
        ["channel"] = ChangeCases.Of(Channel.CreateUnbounded<int>, all => all.Writer.TryWrite(1), all => all.Reader.Count),
        ["HTTP client"] = ChangeCases.Of(() => new HttpClient(), http => http.DefaultRequestHeaders.Add("a", "b"), http => http.Timeout),
        ["enumerator"] = ChangeCases.Of<IEnumerator<int>>(() => new List<int> { 1 }.GetEnumerator(), at => at.MoveNext(), at => at.Current),
        ["private stream"] = ChangeCases.Of(() => new Report(), report => report.Add(), report => report.Length()),
    };

    public ChangedCaptureTests() => Options.ReplaysAfterEveryOperation = false;

    public enum Place { Scalar, Collection, InnerHelper }

    public static TheoryData<string> DataNames => [.. ChangeCases.Recorded.Keys, .. ChangeCases.Others.Keys];

    public static TheoryData<string> NotDataNames => [.. NotData.Keys];

    [Theory]
    [MemberData(nameof(DataNames))]
    public async Task A_change_of_data_pauses(string name)
    {
        await StartAsync((ChangeCases.Recorded.GetValueOrDefault(name) ?? ChangeCases.Others[name]).Code);

        await AssertPausesAsync("The step 'change' has changed '");
        Assert.DoesNotContain((await Run.GetHistoryAsync()).Entries, entry => entry.Type == WorkflowEntryType.OperationCompleted);
    }

    [Theory]
    [MemberData(nameof(NotDataNames))]
    public async Task A_value_that_is_not_data_pauses_before_the_step_runs(string name)
    {
        await StartAsync(NotData[name].Code);

        await AssertPausesAsync("the step 'change' can reach 'value'");
        Assert.DoesNotContain((await Run.GetHistoryAsync()).Entries, entry => entry.Attempt > 0);
    }

    [Fact]
    public async Task A_change_of_a_private_stream_in_any_element_of_a_list_pauses()
    {
        await StartAsync(ChangeCases.Of(() => new List<Report?> { null, new() }, all => all[1]!.Add(), all => all[1]!.Length()).Code);

        await AssertPausesAsync("'value'");
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("element")]
    [InlineData("list")]
    [InlineData("lazy list")]
    public async Task A_large_value_that_earlier_steps_have_left_alone_is_still_compared(string changed)
    {
        await StartAsync(async (flow, _) =>
        {
            var mails = Enumerable.Range(0, 500).Select(row => new Mail { Row = row }).ToList();
            var receipts = mails.ConvertAll(_ => new ChangeCases.Receipt());
            foreach (var last in (bool[])[false, false, false, true])
            {
                await flow.Step("send", _ =>
                {
                    if (last && changed == "element") mails[400].Row++;
                    if (last && changed == "list") mails.Reverse();
                    if (last && changed == "lazy list") receipts[400].Tags.Add("a");
                    return Task.CompletedTask;
                });
                if (changed == "nothing") mails[1].Row++;
            }

            return "sent";
        });

        await (changed == "nothing" ? AssertCompletesAsync("sent") : AssertPausesAsync("has changed"));
    }

    [Fact]
    public async Task A_client_in_a_field_pauses_without_its_token_in_the_history()
    {
        await StartAsync(() => new RecordsToken(Gateway));

        await AssertPausesAsync("has changed '_api'");
        Assert.DoesNotContain("secret", await HistoryAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Scalar)]
    [InlineData(Place.Collection)]
    [InlineData(Place.InnerHelper)]
    public async Task A_helper_that_keeps_an_ID_in_a_private_field_pauses(Place place)
    {
        await StartAsync(async (flow, _) =>
        {
            var payer = new Payer(Gateway);
            await flow.Step("charge", _ => payer.ChargeAsync(place));
            return "charged";
        });

        await AssertPausesAsync("has changed 'payer'");
        Assert.DoesNotContain("secret", await HistoryAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(20)]
    public async Task Parallel_steps_that_add_to_one_total_pause(int secondsToFailure)
    {
        await StartAsync(async (flow, _) =>
        {
            var total = 0;
            await Task.WhenAll(
                flow.Step("large", async step =>
                {
                    total += 100;
                    await SleepAsync(secondsToFailure);
                    if (step.Attempt == 1) throw new TimeoutException();
                }, new() { RetryDelay = TimeSpan.FromMinutes(1) }),
                flow.Step("small", _ => ++total > 0 ? SleepAsync(10) : Task.CompletedTask));
            return $"{total}";
        });

        await AssertPausesAsync("has changed 'total'");
    }

    [Fact]
    public async Task A_parallel_branch_does_not_see_the_change_of_a_step_that_still_runs()
    {
        var seen = new List<int>();
        await StartAsync(async (flow, _) =>
        {
            var mail = new Mail();
            var slow = flow.Step("slow", _ => ++mail.Row > 0 ? SleepAsync(60) : Task.CompletedTask);
            await flow.Delay(TimeSpan.FromSeconds(10));
            var row = mail.Row;
            await flow.Step("send", _ => Task.FromResult(Add(row)));
            await slow;
            return "sent";
        });

        await AssertPausesAsync("The step 'slow' has changed 'mail'");
        Assert.Equal([0], seen);

        bool Add(int row)
        {
            seen.Add(row);
            return true;
        }
    }

    [Fact]
    public async Task The_corrected_step_runs_again_with_its_key_when_an_operator_resumes_it()
    {
        var keys = new List<string>();
        await StartAsync(async (flow, _) =>
        {
            var mail = new Mail();
            await flow.Step("save", async step => mail.Row = await SaveAsync(step), new() { MaxAttempts = 1 });
            return $"{mail.Row}";
        });
        await AssertPausesAsync("has changed 'mail'");

        Deploy(() => new Rebuilt(async (flow, _) =>
        {
            var row = await flow.Step("save", step => flow.Id.Length > 0 ? SaveAsync(step) : Task.FromResult(0), new() { MaxAttempts = 1 });
            return $"{row}";
        }));
        Test.Advance(TimeSpan.FromHours(1));
        var key = Assert.Single(keys);
        await Run.ResumeAsync();

        Assert.Equal("17", await Run.GetResultAsync());
        Assert.Equal([key, key], keys);

        Task<int> SaveAsync(StepContext step)
        {
            keys.Add(step.IdempotencyKey);
            return Task.FromResult(17);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_helper_of_a_service_can_be_read_and_its_changes_can_be_discarded(bool discards)
    {
        await StartAsync(async (flow, _) =>
        {
            var payer = new Payer(Gateway);
            await flow.Step("charge", _ => discards ? payer.ChargeAsync(Place.Scalar) : payer.CheckAsync(), new() { DiscardsChanges = discards });
            return $"{payer.Id}";
        });

        await AssertCompletesAsync("");
        Assert.Equal(1, Gateway.Logins);
    }

    [Fact]
    public async Task A_step_that_discards_its_changes_can_use_a_stream()
    {
        await StartAsync(async (flow, _) =>
        {
            using var stream = new MemoryStream();
            await flow.Step("write", _ => stream.WriteAsync(new byte[3]).AsTask(), new() { DiscardsChanges = true });
            return $"{stream.Length}";
        });

        await AssertCompletesAsync("0");
    }

    [Fact]
    public async Task An_interrupted_step_gets_another_item_only_after_an_operator_has_resumed_it()
    {
        var (first, paid) = ("ann", new List<string>());
        await StartAsync(PayAsync);
        Interrupt(next: "bob");

        await AssertPausesAsync("idempotency key");
        Deploy(() => new Rebuilt(PayAsync));
        Test.Advance(TimeSpan.FromHours(1));
        Assert.Equal(["ann"], paid);

        await Run.ResumeAsync();
        Interrupt(next: "cy");
        await AssertPausesAsync("idempotency key");
        Assert.Equal(["ann", "bob"], paid);

        await Run.ResumeAsync();
        Assert.Equal("cy", await Run.GetResultAsync());

        void Interrupt(string next)
        {
            Test.Advance(TimeSpan.FromSeconds(30));
            first = next;
            Test.Restart();
        }

        async Task<string> PayAsync(WorkflowContext flow, string input)
        {
            var person = first;
            await flow.Step("pay", _ =>
            {
                paid.Add(person);
                return SleepAsync(100);
            });
            return person;
        }
    }

    sealed class Payer(Gateway gateway, bool isInner = false)
    {
        readonly Dictionary<int, string> _ids = [];
        readonly Payer? _inner = isInner ? null : new(gateway, isInner: true);
        string? _id;

        public string? Id => _id;

        public Task ChargeAsync(Place place) => place switch
        {
            Place.Scalar => Task.FromResult(_id = gateway.LogIn()),
            Place.Collection => Task.FromResult(_ids[1] = gateway.LogIn()),
            _ => _inner!.ChargeAsync(Place.Scalar),
        };

        public Task<string> CheckAsync() => Task.FromResult(gateway.LogIn());
    }

    sealed class Report : IDisposable
    {
        readonly MemoryStream _bytes = new();

        public void Add() => _bytes.WriteByte(1);

        public long Length() => _bytes.Length;

        public void Dispose() => _bytes.Dispose();
    }
}
