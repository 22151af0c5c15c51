using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Models grains, sent messages and reminders in plain collections. It generates random commands and predicts their results.</summary>
sealed class EffectsModel
{
    readonly Dictionary<string, ulong> _versions = [];
    readonly SortedDictionary<(string Grain, string Name), ulong> _reminders = [];
    readonly SortedDictionary<(uint Partition, ulong Sequence), string> _outbox = [];
    readonly Dictionary<uint, ulong> _next = [];
    int _texts;

    public static GrainCommand Turn(string identity, ulong baseVersion, TurnEffects effects) => new()
    {
        Kind = "k",
        Identity = identity,
        Epoch = new Epoch(1, 1, 2).ToMessage(),
        BaseVersion = baseVersion,
        HasState = true,
        State = ByteString.CopyFromUtf8(identity),
        Effects = effects,
    };

    public GrainCommand Next(Random random)
    {
        if (random.Next(3) == 0) return new GrainCommand { Progress = Progress(random) };
        var identity = $"grain {random.Next(5)}";
        var effects = new TurnEffects { DeleteState = random.Next(15) == 0 };
        for (var i = random.Next(4); i > 0; i--)
            effects.Messages.Add(new OutgoingMessage
            {
                Partition = (uint)random.Next(3),
                Kind = "k",
                Identity = "to",
                Message = ByteString.CopyFromUtf8($"text {_texts++}"),
            });
        for (var i = random.Next(3); i > 0; i--)
            effects.Reminders.Add(
                new ReminderChange { Name = $"r{random.Next(3)}", DueMs = (ulong)random.Next(1, 50), Cancel = random.Next(4) == 0 });
        if (random.Next(3) == 0 && _reminders.FirstOrDefault(r => r.Key.Grain == identity) is { Key.Name: { } name } due)
            effects.Tick = new ReminderTick { Name = name, DueMs = due.Value + (ulong)random.Next(2), NextDueMs = (ulong)random.Next(2) * 70 };
        return Turn(identity, random.Next(10) == 0 ? 1_000_000 : _versions.GetValueOrDefault(identity), effects);
    }

    public void Apply(GrainCommand command, ulong index)
    {
        if (command.Progress is { } progress) Apply(progress, index);
        else if (command.BaseVersion == _versions.GetValueOrDefault(command.Identity)) Apply(command, command.Effects, index);
    }

    public void Check(GrainStatePart part)
    {
        Assert.Equal(_versions.OrderBy(v => v.Key), _versions.Keys.Order().Select(k => KeyValuePair.Create(k, part.Find("k", k).Version)));
        Assert.Equal(_versions.Count, part.Count);
        Assert.Equal(
            _reminders.Select(r => (r.Key.Grain, r.Key.Name, r.Value)),
            _versions.Keys.Order().SelectMany(k => part.Find("k", k).Reminders.All.Select(r => (k, r.Name, r.DueMs))));
        Assert.Equal(
            _outbox.Select(m => (m.Key.Partition, m.Key.Sequence, m.Value)),
            part.Outbox.Messages.Select(m => (m.Message.Partition, m.Sequence, m.Message.Message.ToStringUtf8())));
        var due = part.FindDue(25, 1000, new HashSet<Storage.TickId>(), out var next);
        Assert.Equal(_reminders.Where(r => r.Value <= 25).Select(r => r.Value).Order(), due.Select(d => d.Reminder.DueMs));
        Assert.Equal(_reminders.Where(r => r.Value > 25).Select(r => r.Value).DefaultIfEmpty(ulong.MaxValue).Min(), next);
    }

    EffectsProgress Progress(Random random)
    {
        var progress = new EffectsProgress();
        foreach (var (partition, sequence) in _outbox.Keys.Where(_ => random.Next(3) == 0).ToArray())
        {
            var channel = progress.Channels.FirstOrDefault(c => c.Partition == partition);
            if (channel is null) progress.Channels.Add(channel = new ChannelProgress { Partition = partition });
            if (random.Next(4) > 0) channel.Taken.Add(sequence);
            else
                channel.GivenUp.Add(new GivenUp
                {
                    Sequence = sequence,
                    Notice = random.Next(2) == 0
                        ? null
                        : new OutgoingMessage { Partition = 0, Message = ByteString.CopyFromUtf8($"notice {_texts++}") },
                });
        }

        foreach (var (key, due) in _reminders.Where(_ => random.Next(5) == 0))
            progress.Moved.Add(new MovedReminder
            {
                Grain = new GrainRef { Kind = "k", Identity = key.Grain },
                Tick = new ReminderTick { Name = key.Name, DueMs = due, NextDueMs = (ulong)random.Next(2) * 80 },
            });
        return progress;
    }

    void Apply(EffectsProgress progress, ulong index)
    {
        foreach (var channel in progress.Channels)
        {
            foreach (var sequence in channel.Taken) _outbox.Remove((channel.Partition, sequence));
            foreach (var given in channel.GivenUp)
            {
                if (_outbox.Remove((channel.Partition, given.Sequence)) && given.Notice is { } notice) Send(notice);
            }
        }

        foreach (var moved in progress.Moved)
        {
            Settle(moved.Grain.Identity, moved.Tick);
            _versions[moved.Grain.Identity] = index;
        }
    }

    void Apply(GrainCommand command, TurnEffects effects, ulong index)
    {
        var grain = command.Identity;
        if (effects.Tick is { } tick)
        {
            if (_reminders.GetValueOrDefault((grain, tick.Name)) != tick.DueMs) return;
            Settle(grain, tick);
        }

        foreach (var change in effects.Reminders)
        {
            if (change.Cancel) _reminders.Remove((grain, change.Name));
            else _reminders[(grain, change.Name)] = change.DueMs;
        }

        _versions[grain] = index;
        foreach (var message in effects.Messages) Send(message);
        if (!effects.DeleteState) return;
        _versions.Remove(grain);
        foreach (var key in _reminders.Keys.Where(k => k.Grain == grain).ToArray()) _reminders.Remove(key);
    }

    void Settle(string grain, ReminderTick tick)
    {
        if (tick.NextDueMs == 0) _reminders.Remove((grain, tick.Name));
        else _reminders[(grain, tick.Name)] = tick.NextDueMs;
    }

    void Send(OutgoingMessage message)
    {
        var sequence = _next[message.Partition] = _next.GetValueOrDefault(message.Partition) + 1;
        _outbox.Add((message.Partition, sequence), message.Message.ToStringUtf8());
    }
}
