using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Dynamic;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.SemanticKernel.ChatCompletion;

namespace ActorCluster.Workflows.Tests.Changes;

/// <summary>Each case changes an object in a step, and reads it after a delay.</summary>
static class ChangeCases
{
    /// <summary>Release 0.7.0 has recorded histories of these, so keep their names and their variables.</summary>
    public static readonly Dictionary<string, Case> Recorded = new()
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
        ["removals"] = Of(() => Enumerable.Range(0, 12).ToList(), numbers => numbers.RemoveRange(1, 2), numbers => string.Join(' ', numbers)),
        ["chat"] = Of(() => new ChatHistory("Be brief."), chat => chat.AddUserMessage("hi"), chat => string.Concat(chat)),
    };

    public static readonly Dictionary<string, Case> Others = new()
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
        ["queue order"] = Of(() => new Queue<int>([1, 2]), queue => queue.Enqueue(queue.Dequeue()), queue => queue.Peek()),
        ["linked order"] = Of(() => new LinkedList<int>([1, 2]), all => (all.First!.Value, all.Last!.Value) = (2, 1), all => all.First?.Value),
        ["expando"] = Of(() => new ExpandoObject(), bag => bag.TryAdd("a", 1), bag => bag.Count()),
        ["in an expando"] = Of(() => Bag(new Mail()), bag => ((Mail)bag["a"]!).Row++, bag => bag.Count),
        ["untyped"] = Of(() => new Dictionary<string, object> { ["a"] = new Mail() }, all => ((Mail)all["a"]).Row++, all => all.Count),
        ["anonymous"] = Of(() => new { Mail = new Mail() }, one => one.Mail.Row++, one => one.Mail.Row),
        ["stopwatch"] = Of(() => new System.Diagnostics.Stopwatch(), watch => watch.Start(), watch => watch.IsRunning),
        ["box"] = Of(() => new StrongBox<int>(), box => box.Value++, box => box.Value),
        ["message"] = Of(() => new Google.Protobuf.WellKnownTypes.Duration(), time => time.Seconds++, time => time.Seconds),
        ["source of a query"] = Of(() => Mails().Where(mail => mail.Row > 1), mails => mails.First().Row = 17, Rows),
        ["group"] = Of(() => Mails().GroupBy(mail => mail.Row).First(), mails => mails.First().Row = 17, Rows),
        ["result of a task"] = Of(() => Task.FromResult(new Mail()), task => task.Result.Row++, task => task.Result.Row),
        ["errors"] = Of(() => new List<Exception>(), errors => errors.Add(new TimeoutException()), errors => errors.Count),
        ["other error"] = Of(() => new Exception[] { new FormatException() }, errors => errors[0] = new FormatException(), errors => errors[0]),
        ["callback"] = Of(Counter, callbacks => callbacks[0](), callbacks => callbacks[0]()),
        ["method group"] = Of<Action<int>>(() => new List<int>().Add, add => add(1), add => add),
    };

    public static Case Of<T>(Func<T> create, Action<T> change, Func<T, object?> read)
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
            await flow.Delay(TimeSpan.FromDays(1));
            return $"{read(value)}";
        }
    }

    static IDictionary<string, object?> Bag(object value)
    {
        IDictionary<string, object?> bag = new ExpandoObject();
        bag["a"] = value;
        return bag;
    }

    static List<Func<int>> Counter()
    {
        var count = 0;
        return [() => ++count];
    }

    public static List<Mail> Mails() => [new() { Row = 1 }, new() { Row = 2 }, new() { Row = 3 }];

    public static string Rows(IEnumerable<Mail> mails) => string.Join(' ', mails.Select(mail => mail.Row));

    public sealed record Case(Script Code, Func<string> RunDirectly);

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
}

public sealed class Mail
{
    public int Row { get; set; }

    public Mail? Reply { get; set; }
}
