using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.SemanticKernel.ChatCompletion;
using NodaTime;

namespace ActorCluster.Workflows.Tests;

/// <summary>Each case changes an object in a step, and reads it after a replay. The expected result is that of plain C#.</summary>
public sealed class KeptChangeTests : WorkflowTest
{
    static readonly Dictionary<string, Case> Kept = new()
    {
        ["property"] = Of(() => new Mail(), mail => mail.Row = 17, mail => mail.Row),
        ["null"] = Of(() => new Mail { Reply = new() }, mail => mail.Reply = null, mail => mail.Reply is null),
        ["init-only"] = Of(() => new Approved("a"), one => typeof(Approved).GetProperty("By")!.SetValue(one, "b"), one => one.By),
        ["new object"] = Of(() => new Mail(), mail => mail.Reply = new() { Row = 3 }, mail => mail.Reply?.Row),
        ["cycle"] = Of(() => new Mail(), mail => mail.Reply = mail, mail => mail.Reply == mail),
        ["element"] = Of(Mails, mails => mails[1].Row = 17, Rows),
        ["add"] = Of(Mails, mails => mails.AddRange(new Mail(), new Mail { Row = 9 }), Rows),
        ["remove"] = Of(Mails, mails => mails.RemoveRange(0, 2), Rows),
        ["move and change"] = Of(Mails, mails => (mails[0].Row, mails[0], mails[2]) = (7, mails[2], mails[0]), Rows),
        ["alias"] = Of(() => (All: Mails(), One: new Mail()), two => two.All.Add(two.One), two => two.All[^1] == two.One),
        ["wrapped alias"] = Of(Mails, mails => mails.Add(new() { Reply = mails[0] }), mails => mails[^1].Reply == mails[0]),
        ["bytes"] = Of(() => new byte[4], bytes => bytes[2] = 1, Convert.ToHexString),
        ["entry"] = Of(() => Mails().ToDictionary(mail => $"{mail.Row}"), all => all["2"].Row = 17, all => Rows(all.Values)),
        ["overwrite"] = Of(() => new Dictionary<int, long> { [1] = 1, [2] = 2 }, all => (all[1], all[5]) = (7, 8), all => string.Concat(all)),
        ["remove key"] = Of(() => Mails().ToDictionary(mail => mail.Row), all => all.Remove(1), all => Rows(all.Values)),
        ["concurrent"] = Of(() => new ConcurrentDictionary<string, int>(), all => all["a"] = 1, all => string.Concat(all)),
        ["set"] = Of(() => new HashSet<string> { "a" }, all => all.Add("b"), all => string.Concat(all)),
        ["element of a set"] = Of(() => Mails().ToHashSet(), mails => mails.Last().Row = 17, Rows),
        ["observable"] = Of(() => new ObservableCollection<Mail>(Mails()), mails => mails.Add(new()), Rows),
        ["derived list"] = Of(() => new Page(), page => page.Number = 2, page => page.Number),
        ["private list"] = Of(() => new Receipt(), receipt => receipt.RecordAsync(5), receipt => receipt.Sum()),
        ["lazy list"] = Of(() => new Receipt(), receipt => receipt.Tags.Add("a"), receipt => receipt.Tags.Count),
        ["ignored cache"] = Of(() => new Folder(Mails()), folder => _ = folder.Total, folder => folder.Total),
        ["private index"] = Of(() => new Folder(Mails()), folder => folder.Find(1), folder => folder.Find(2) == folder.Mails[1]),
        ["private lookup"] = Of(() => new Folder(Mails()), folder => folder.Count(1), folder => folder.Count(2)),
        ["client"] = Of(() => new Client(), client => client.SendAsync(), client => (client.Sent, client.SendAsync().Result)),
        ["query"] = Of(() => Mails().Where(mail => mail.Row > 1), mails => Rows(mails), Rows),
        ["zone"] = Of(() => DateTimeZoneProviders.Tzdb["Europe/Berlin"], zone => zone.GetUtcOffset(NextInstant()), zone => zone.Id),
        ["chat"] = Of(() => new ChatHistory("Be brief."), chat => chat.AddUserMessage("hi"), chat => string.Concat(chat)),
    };

    static readonly Dictionary<string, Case> Unkept = new()
    {
        ["text"] = Of(() => new StringBuilder("a"), text => text.Append('b'), text => text),
        ["private text"] = Of(() => new Receipt(), receipt => receipt.Print("a"), receipt => receipt),
        ["json"] = Of(() => new JsonObject { ["a"] = new JsonArray(1) }, json => json["a"]![0] = 2, json => json),
        ["stack"] = Of(() => new Stack<int>(), stack => stack.Push(1), stack => stack.Count),
        ["grid"] = Of(() => new int[2, 2], grid => grid[1, 1] = 1, grid => grid[1, 1]),
        ["hashed element"] = Of(() => Mails().ToImmutableHashSet(), mails => mails.First().Row = 17, Rows),
        ["resource"] = Of(() => new object?[1], held => held[0] = Stream.Null, held => held[0]),
        ["two references"] = Of(Mails, mails => mails[0] = mails[1] = new(), Rows),
        ["too large"] = Of(() => new List<string>(), texts => texts.Add(new string('x', 200_000)), texts => texts.Count),
    };

    static readonly Mail SharedByAll = new();
    static int _years;

    public static TheoryData<string> KeptNames => [.. Kept.Keys];

    public static TheoryData<string> UnkeptNames => [.. Unkept.Keys];

    [Theory]
    [MemberData(nameof(KeptNames))]
    public async Task A_replay_has_what_the_step_has_changed(string name) =>
        Assert.Equal(Kept[name].RunDirectly(), await ResultOfAsync(Kept[name].Code));

    [Theory]
    [MemberData(nameof(UnkeptNames))]
    public async Task A_change_that_cannot_be_recorded_pauses(string name)
    {
        await StartAsync(Unkept[name].Code);

        await AssertStopsAsync(WorkflowStatus.Paused, "the step 'change' has changed 'value'");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Parallel_steps_can_save_the_elements_of_one_list(bool replays)
    {
        Options.ReplaysAfterEveryOperation = replays;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var mails = Mails();
            await Task.WhenAll(Enumerable.Range(0, 3).Select(async index =>
            {
                await flow.Step("save", _ => SaveAsync(mails[index], seconds: 30 - (10 * index)));
                mails[index].Reply = new();
            }));
            await flow.Delay(Day);
            return Rows(mails);
        });

        Assert.Equal("11 12 13", result);
    }

    [Fact]
    public async Task The_pause_names_the_missing_change_instead_of_the_exception_that_it_causes()
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(async (flow, _) =>
        {
            var waiting = new Queue<int>();
            await flow.Step("fill", _ => Fill());
            var first = waiting.Dequeue();
            await flow.Delay(Day);
            return $"{first}";

            Task Fill()
            {
                waiting.Enqueue(1);
                return Task.CompletedTask;
            }
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "has changed 'waiting'");
    }

    [Fact]
    public async Task A_member_that_both_the_code_and_a_running_step_change_pauses()
    {
        await StartAsync(async (flow, _) =>
        {
            var mail = new Mail();
            var saved = flow.Step("save", _ => SaveAsync(mail, seconds: 60));
            await flow.Delay(TimeSpan.FromSeconds(10));
            mail.Row += 10;
            await saved;
            return $"{mail.Row}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "has changed 'mail'");
    }

    [Fact]
    public async Task A_replay_does_not_write_to_an_object_that_all_instances_share()
    {
        await StartAsync(Of(() => SharedByAll, mail => mail.Row++, mail => mail.Row).Code);
        Advance(60);

        SharedByAll.Row = 0;

        Assert.Equal("0", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_deployment_that_renames_a_changed_variable_pauses()
    {
        await StartAsync(Kept["property"].Code);
        Advance(60);

        Deploy(async (flow, _) =>
        {
            var renamed = new Mail();
            await flow.Step("change", _ => SaveAsync(renamed, seconds: 0));
            await flow.Delay(Day);
            return $"{renamed.Row}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "no longer has value.Row");
    }

    [Fact]
    public async Task A_change_does_not_reach_the_element_that_the_code_has_moved_to_its_index()
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(async (flow, _) =>
        {
            List<Mail> mails = [new(), new()];
            var saved = flow.Step("save", _ => SaveAsync(mails[0], seconds: 60));
            await flow.Delay(TimeSpan.FromSeconds(10));
            mails.Reverse();
            await saved;
            await flow.Delay(Day);
            return Rows(mails);
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "has changed 'mails'");
    }

    static Case Of<T>(Func<T> create, Action<T> change, Func<T, object?> read)
    {
        return new Case(RunAsync, () => $"{read(Changed(create()))}");

        T Changed(T changed)
        {
            change(changed);
            return changed;
        }

        async Task<string> RunAsync(WorkflowContext flow, string input)
        {
            var value = create();
            await flow.Step("change", _ => Task.FromResult(Changed(value) is null));
            await flow.Delay(Day);
            return $"{read(value)}";
        }
    }

    /// <summary>A zone caches each period that it has looked up.</summary>
    static Instant NextInstant() => Instant.FromUtc(2030 + Interlocked.Increment(ref _years), 1, 1, 0, 0);

    static List<Mail> Mails() => [new() { Row = 1 }, new() { Row = 2 }, new() { Row = 3 }];

    static string Rows(IEnumerable<Mail> mails) => string.Join(' ', mails.Select(mail => mail.Row));

    Task SaveAsync(Mail mail, int seconds)
    {
        mail.Row += 10;
        return SleepAsync(seconds);
    }

    sealed record Case(Script Code, Func<string> RunDirectly);

    public sealed class Mail
    {
        public int Row { get; set; }

        public Mail? Reply { get; set; }
    }

    sealed class Page : List<int>
    {
        public int Number { get; set; }
    }

    public sealed class Receipt
    {
        readonly List<int> _payments = [];
        readonly StringBuilder _text = new();

        public List<string> Tags => field ??= [];

        public int Sum() => _payments.Sum();

        public void Print(string line) => _text.Append(line);

        public Task RecordAsync(int payment)
        {
            _payments.Add(payment);
            return Task.CompletedTask;
        }
    }

    sealed class Folder(List<Mail> mails)
    {
        Dictionary<int, Mail>? _byRow;
        bool _isIndexed;
        ILookup<int, Mail>? _lookup;
        bool _hasLookup;
        int? _total;

        [JsonIgnore]
        public int Total => _total ??= Mails.Sum(mail => mail.Row);

        public List<Mail> Mails { get; } = mails;

        public int Count(int row)
        {
            if (!_hasLookup) _lookup = Mails.ToLookup(mail => mail.Row);
            _hasLookup = true;
            return _lookup![row].Count();
        }

        public Mail Find(int row)
        {
            if (!_isIndexed) _byRow = Mails.ToDictionary(mail => mail.Row);
            _isIndexed = true;
            return _byRow![row];
        }
    }

    sealed class Client : IDisposable
    {
        readonly MemoryStream _connection = new();
        bool _hasGreeted;

        public int Sent { get; private set; }

        public Task<long> SendAsync()
        {
            if (!_hasGreeted) _connection.WriteByte(1);
            _hasGreeted = true;
            Sent++;
            return Task.FromResult(_connection.Length);
        }

        public void Dispose() => _connection.Dispose();
    }
}
