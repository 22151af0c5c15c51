using System.Text.Json.Serialization;

namespace ActorCluster.Workflows.Tests.Released;

/// <summary>The workflows whose histories release 0.5.0 has recorded. The histories show no item as text, so only hashes identify them.</summary>
static class ReleasedCode
{
    public static Script Of(string name, params string[] people) => (flow, _) => name switch
    {
        "scalars" => PayAsync(flow, people, person => new[] { (person, 1.5m, Guid.Empty, DayOfWeek.Friday, DateTime.UnixEpoch, new byte[3]) }),
        "objects" => PayAsync(flow, people, person => new Account { Owner = person, Note = "ignored" }),
        "collections" => PayAsync(flow, people, person => new Dictionary<string, HashSet<string>> { ["a"] = [person, "b"], ["c"] = [] }),
        "large" => PayAsync(flow, people, person => Enumerable.Repeat(new string('x', 2_000), 500).Append(person).ToList()),
        _ => SaveAsync(flow, name),
    };

    static async Task<string> PayAsync<T>(WorkflowContext flow, string[] people, Func<string, T> create)
    {
        var paid = 0;
        foreach (var item in people.Select(create)) paid += await flow.Step("pay", _ => Task.FromResult(item is null ? 0 : 1));
        return $"{paid}";
    }

    static async Task<string> SaveAsync(WorkflowContext flow, string name)
    {
        var account = new Account();
        var alias = account;
        var saved = await flow.Step("save", _ => Task.FromResult(account.Save()), new() { DiscardsChanges = name == "discarded" });
        if (name == "replaced") account = saved;
        return $"{account.Row} {alias.Row}";
    }

    public sealed class Account
    {
        readonly Lock _gate = new();

        public string Owner { get; init; } = "";

        public int Row { get; set; }

        [JsonIgnore]
        public string? Note { get; init; }

        public Account Save()
        {
            lock (_gate) Row = 17;
            return this;
        }
    }
}
