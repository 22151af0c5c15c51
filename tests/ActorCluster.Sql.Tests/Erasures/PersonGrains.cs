using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Sql.Tests.Erasures;

public interface IPerson : IGrain
{
    /// <summary>Stores an address in every way that a grain can, and returns it.</summary>
    Task<string> Register(string email);

    [Transaction]
    Task<string> Confirm();

    Task Reject(string text);

    Task Write(string text);

    [ReadOnly]
    Task<string> Read();

    Task Delete();
}

public interface IClerk : IGrain
{
    /// <summary>Leaves a stored reply to a nested call, and a message that becomes a dead letter.</summary>
    Task Enroll(string person, string email);

    /// <summary>Leaves a message that stays pending until <see cref="PersonGrain.IsBlocked"/> ends.</summary>
    Task Post(string person, string text);
}

public sealed record Purchase(string Email);

public sealed class PersonState
{
    [Indexed]
    public string Email { get; set; } = "";

    public string Note { get; set; } = "";

    public int Events { get; set; }
}

public sealed class PersonGrain : Grain<PersonState>, IPerson
{
    public const string News = "news";
    public const string Blocking = "blocking";
    public const string Parking = "parking";

    public static readonly KeyedTopic Purchases = new("purchases") { Shards = 2 };

    public PersonGrain()
    {
        On<StringValue>(_ => { State.Events++; });
        OnEvents<Purchase>(Purchases, events =>
        {
            if (events[0].Value.Email.StartsWith(Parking, StringComparison.Ordinal)) throw new InvalidOperationException(events[0].Value.Email);
            State.Events += events.Count;
        });
    }

    public static bool IsBlocked { get; set; }

    public Task<string> Register(string email)
    {
        State.Email = email;

        // The rows outnumber those that a deletion removes immediately.
        for (var i = 0; i < 600; i++) GetDictionary<string, string>("addresses")[$"{email}{i}"] = email;
        Remind("renew", TimeSpan.FromDays(30), me => me.Person(Identity).Write(email));
        Subscribe(News);
        Publish(Purchases, Identity, new Purchase(email));
        return Task.FromResult(email);
    }

    public Task<string> Confirm() => Task.FromResult(State.Note = State.Email);

    public Task Reject(string text) => throw new InvalidOperationException(text);

    public Task Write(string text)
    {
        if (IsBlocked && text.StartsWith(Blocking, StringComparison.Ordinal)) throw new RetryLaterException("blocked", []);
        State.Note = text;
        return Task.CompletedTask;
    }

    public Task<string> Read() => Task.FromResult(State.Email);

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }
}

public sealed class ClerkGrain : Grain<PersonState>, IClerk
{
    public async Task Enroll(string person, string email)
    {
        await Grains.Person(person).Read();
        await Grains.Person(person).Register(email);
        Send(grains => grains.Person(person).Reject(email));
    }

    public Task Post(string person, string text)
    {
        for (var i = 0; i < 3; i++) Send(grains => grains.Person(person).Write(PersonGrain.Blocking + text));
        return Task.CompletedTask;
    }
}

public interface IDiary : IGrain
{
    Task Add(string text);
}

public sealed class DiaryGrain : EventSourcedGrain<PersonState, Purchase>, IDiary
{
    public Task Add(string text)
    {
        Raise(new Purchase(text));
        return Task.CompletedTask;
    }

    protected override PersonState Apply(PersonState state, Purchase raised) => new() { Events = state.Events + 1 };
}
