using System.Collections.Immutable;
using System.Dynamic;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NodaTime;
using static ActorCluster.Workflows.Tests.Changes.ChangeCases;

namespace ActorCluster.Workflows.Tests.Changes;

/// <summary>Correct programs, whose steps read what they have captured and return what later code needs.</summary>
public sealed class UnchangedCaptureTests : ChangeTest
{
    static readonly Dictionary<string, Case> Cases = new()
    {
        ["list"] = Reading(Mails, Rows),
        ["collection expression"] = Reading<IReadOnlyList<Mail>>(() => [new(), new()], Rows),
        ["query"] = Reading(() => Mails().Where(mail => mail.Row > 1).OrderBy(mail => -mail.Row).Select(mail => mail), Rows),
        ["range"] = Reading(() => Enumerable.Range(1, 5).Chunk(2), chunks => chunks.Count()),
        ["group"] = Reading(() => Mails().GroupBy(mail => mail.Row).First(), Rows),
        ["lookup"] = Reading(() => Mails().ToLookup(mail => mail.Row), all => Rows(all[2])),
        ["keys"] = Reading(() => Mails().ToDictionary(mail => mail.Row).Keys, keys => keys.Sum()),
        ["anonymous"] = Reading(() => new { Mails = Mails(), Name = "a" }, one => Rows(one.Mails)),
        ["tuple"] = Reading(() => (1, "a", Mails()), three => Rows(three.Item3)),
        ["untyped"] = Reading(() => new Dictionary<string, object> { ["a"] = new Mail(), ["b"] = 1 }, all => all["b"]),
        ["expando"] = Reading(() => new ExpandoObject(), bag => bag.Count()),
        ["JSON node"] = Reading(() => JsonNode.Parse("""{ "a": [1] }""")!, json => json["a"]![0]),
        ["JSON element"] = Reading(() => JsonElement.Parse("[1]"), json => json[0]),
        ["message"] = Reading(() => new Google.Protobuf.WellKnownTypes.Struct { Fields = { ["a"] = new() { BoolValue = true } } }, all => all),
        ["conversation"] = Reading(() => new List<ChatMessage> { new(ChatRole.User, "a") }, messages => messages[0].Text),
        ["date"] = Reading(() => new LocalDate(2031, 5, 1), date => date.DayOfWeek),
        ["default array"] = Reading(() => default(ImmutableArray<int>), numbers => numbers.IsDefault),
        ["cycle"] = Reading(() => Chain(3, isRing: true), mail => mail.Reply?.Row),
        ["long chain"] = Reading(() => Chain(20_000, isRing: false), mail => mail.Reply?.Row),
        ["cache and clock"] = Reading(() => new Folder(Mails()), folder => folder.Total + folder.Count),
        ["exception"] = Reading(() => new FormatException("a"), error => error.Message),
        ["exceptions"] = Reading(() => new List<(string, Exception)> { ("a", new FormatException("b")) }, errors => errors[0].Item2.Message),
        ["token"] = Reading(() => new CancellationTokenSource(), source => source.Token.IsCancellationRequested),
        ["semaphore"] = Reading(() => new SemaphoreSlim(1), slots => slots.Wait(0) && slots.Release() == 0),
        ["tasks"] = Reading(() => new[] { Task.FromResult(new Mail()) }, tasks => tasks[0].Result.Row),
        ["pattern"] = Reading(() => new Regex("a+", RegexOptions.None, TimeSpan.FromMinutes(1)), pattern => pattern.IsMatch("aa")),
        ["culture"] = Reading(() => (CultureInfo.InvariantCulture, TimeZoneInfo.Utc, typeof(Mail)), three => three.Item2.Id),
        ["options"] = Reading(() => new StepOptions(), options => options.MaxAttempts),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_step_can_read_a_value(string name)
    {
        await StartAsync(Cases[name].Code);

        await AssertCompletesAsync(Cases[name].RunDirectly());
    }

    [Fact]
    public async Task A_saga_can_keep_its_compensations_and_its_context_in_fields()
    {
        await StartAsync(() => new Saga(Gateway));

        Assert.Equal("secret3 No room. secret2 No room.", await Run.GetResultAsync());
    }

    [Fact]
    public async Task Branches_can_change_a_list_that_steps_on_parallel_threads_have_captured()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<Saving>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        using var host = builder.Build();
        await host.StartAsync(Soon);
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Saving>("a");

        await run.StartAsync(150);

        Assert.Equal(Enumerable.Range(1, 150), await run.GetResultAsync(Soon));
        await host.StopAsync(Soon);
    }

    static Case Reading<T>(Func<T> create, Func<T, object?> read) => Of(create, value => GC.KeepAlive($"{read(value)}"), read);

    static Mail Chain(int length, bool isRing)
    {
        var last = new Mail();
        var first = Enumerable.Range(1, length).Aggregate(last, (next, row) => new Mail { Row = row, Reply = next });
        if (isRing) last.Reply = first;
        return first;
    }

    sealed class Folder(List<Mail> mails)
    {
        int? _total;
        int? _count;

        [JsonIgnore]
        public int Total => _total ??= Mails.Sum(mail => mail.Row);

        public int Count => _count ??= Mails.Count;

        public long Age => TimeProvider.System.GetTimestamp() - Mails.Count;

        public List<Mail> Mails { get; } = mails;
    }

    [Workflow("main")]
    sealed class Saga(Gateway gateway) : Workflow<string, string>
    {
        readonly Stack<Func<Exception, Task<string>>> _compensations = new();
        WorkflowContext? _flow;

        public override async Task<string> RunAsync(WorkflowContext flow, string input)
        {
            _flow = flow;
            try
            {
                foreach (var hotel in (string[])["inn", "lodge", ""])
                {
                    await flow.Step("book", _ => BookAsync(hotel), new() { MaxAttempts = 1 });
                    _compensations.Push(error => flow.Step("unbook", _ => UnbookAsync(error), cancellation: CancellationToken.None));
                }

                return "booked";
            }
            catch (WorkflowOperationException e)
            {
                var undone = new List<string>();
                while (_compensations.TryPop(out var undo)) undone.Insert(0, await undo(e));
                return string.Join(' ', undone);
            }
        }

        Task BookAsync(string hotel)
        {
            _flow!.Logger.LogDebug("Booking");
            return hotel switch
            {
                "" => throw new InvalidOperationException("No room."),
                "inn" => Task.FromResult(gateway.LogIn()),
                _ => Task.CompletedTask,
            };
        }

        Task<string> UnbookAsync(Exception error) => Task.FromResult($"{gateway.LogIn()} {((WorkflowOperationException)error).Error.Message}");
    }

    [Workflow("saving")]
    sealed class Saving : Workflow<int, int[]>
    {
        public override async Task<int[]> RunAsync(WorkflowContext flow, int input)
        {
            var mails = Enumerable.Range(0, input).Select(_ => new Mail()).ToList();
            await Task.WhenAll(Enumerable.Range(0, input).Select(async index =>
            {
                var row = await flow.Step("save", _ => SaveAsync(mails[index], index + 1));
                mails[index].Row = row;
            }));
            return [.. mails.Select(mail => mail.Row)];
        }

        static async Task<int> SaveAsync(Mail mail, int number)
        {
            await Task.Delay(number % 40);
            return mail.Row + number;
        }
    }
}
