using CSharpFunctionalExtensions;

namespace Programs.Libraries;

public interface INewsletter : IGrain
{
    Task<int> Subscribe(Email[] addresses);
    [ReadOnly] Task<bool> Has(string address);
}

/// <summary>The base class caches the hash code, which differs in the next process.</summary>
public sealed class Email(string value) : ValueObject
{
    public string Value { get; } = value;

    protected override IEnumerable<object> GetEqualityComponents() => [Value];
}

public sealed class NewsletterState
{
    public HashSet<Email> Readers { get; set; } = [];
}

public sealed class NewsletterGrain : Grain<NewsletterState>, INewsletter
{
    public Task<int> Subscribe(Email[] addresses)
    {
        State.Readers.UnionWith(addresses);
        return Task.FromResult(State.Readers.Count);
    }

    public Task<bool> Has(string address) => Task.FromResult(State.Readers.Contains(new Email(address)));
}

sealed class ValueObjectSet : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var newsletter = run.Grain<INewsletter>();
        if (!run.IsRestarted) await newsletter.Subscribe([.. run.Items.Select(i => new Email($"old{i}@example.com"))]);
        foreach (var n in run.CallNumbers)
        {
            Assert.True(await newsletter.Has("old3@example.com"));
            Assert.Equal(run.Size + n, await newsletter.Subscribe([new("old3@example.com"), new($"new{n}@example.com")]));
        }
    }
}
