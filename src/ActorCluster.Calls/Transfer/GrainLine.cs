using System.Globalization;

using System.Text;
using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Transfer;

/// <summary>One line of an import: a grain, or a part of a large one.</summary>
/// <param name="Number">The number of the line.</param>
/// <param name="Grain">The contents.</param>
/// <param name="Part">The number of the part, counted from 1.</param>
/// <param name="HasMore">Whether another part follows.</param>
sealed record GrainLine(long Number, TransferGrain Grain, uint Part, bool HasMore)
{
    /// <exception cref="FormatException">The object is not a valid line.</exception>
    public static GrainLine Parse(long number, JsonElement json, string kind)
    {
        var line = new LineObject(
            json, "the line",
            "kind", "identity", "stateVersion", "state", "stateBase64", "orleansState", "view", "reminders", "collections",
            "part", "more", "ifVersion");
        if (line.Text("kind") is { } named && named != kind)
            throw new FormatException($"the line is for kind '{named}', not '{kind}'; remove the property 'kind' to import it into another kind");
        var grain = new TransferGrain { Identity = line.RequiredText("identity") };
        if (Encoding.UTF8.GetByteCount(grain.Identity) > Limits.MaxKeyBytes) throw line.Invalid("identity", $"at most {Limits.MaxKeyBytes} bytes");

        line.RequireAtMostOne("state", "stateBase64", "orleansState");
        if (line.Base64("stateBase64") is { } bytes) grain.StateBytes = bytes;
        else if (line.Json("state") is { } state) grain.StateJson = state;
        else if (line.Json("orleansState") is { } orleans) grain.OrleansJson = orleans;
        else if (line.Json("view") is not null) throw new FormatException("'view' is not imported; rename it to 'state' to use it as the state");
        if (line.Number("stateVersion", uint.MaxValue) is { } version) grain.StateVersion = (uint)version;
        if (line.Text("ifVersion") is { } text)
        {
            var isNumber = ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var expected);
            grain.IfVersion = isNumber ? expected : throw line.Invalid("ifVersion", "the version of the grain, or 0 if it must not exist");
        }

        grain.Reminders.Add(line.Array("reminders").Select(ReminderOf).OrderBy(reminder => reminder.Name, StringComparer.Ordinal));
        if (grain.CalculateSize() > TransferLimits.RequestBytes - (2 * Limits.MaxValueBytes))
            throw new FormatException($"the state or the reminders are too large; a state may have at most {Limits.MaxValueBytes} bytes");
        grain.Collections.Add(line.Array("collections").Select(CollectionOf).Where(collection => collection.Items.Count > 0));

        var part = (uint)(line.Number("part", uint.MaxValue) ?? 1);
        if (part > 1 && (grain.StateCase != TransferGrain.StateOneofCase.None || grain.Reminders.Count > 0))
            throw new FormatException("only the first part of a grain may have a state and reminders");
        return new GrainLine(number, grain, part, line.Flag("more"));
    }

    static ReminderState ReminderOf(JsonElement json)
    {
        var given = new LineObject(
            json, "a reminder", "name", "due", "method", "arguments", "parameters", "argumentsBase64", "periodMs", "cron", "timeZone", "missed");
        given.RequireAtMostOne("arguments", "argumentsBase64");
        given.RequireAtMostOne("parameters", "argumentsBase64");
        var message = given.Base64("argumentsBase64") ?? given.Json("arguments") ?? ByteString.Empty;
        var period = given.Number("periodMs", long.MaxValue / TimeSpan.TicksPerMillisecond);
        var schedule = new ReminderSchedule
        {
            PeriodMs = period ?? 0,
            Cron = given.Text("cron") ?? "",
            TimeZone = given.Text("timeZone") ?? "",
            Missed = Enum.TryParse<MissedTicks>(given.Text("missed") ?? "once", ignoreCase: true, out var missed) && Enum.IsDefined(missed)
                ? missed
                : throw given.Invalid("missed", "once, skip or all"),
        };
        return new ReminderState
        {
            Name = given.RequiredText("name"),
            DueMs = given.RequiredTime("due"),
            MessageType = given.RequiredText("method"),
            Message = given.Text("parameters") is { } names ? new CallSignature(ExpectsValue: false, names).AppendTo(message.Span) : message,
            Schedule = period is null && schedule.CalculateSize() == 0 ? null : schedule,
        };
    }

    static TransferCollection CollectionOf(JsonElement json)
    {
        var given = new LineObject(json, "a collection", "name", "keyType", "protobuf", "items");
        var (name, keyType, isProtobuf) = (given.RequiredText("name"), given.Text("keyType") ?? "", given.Flag("protobuf"));
        if (name.Length + keyType.Length > Limits.MaxKeyBytes) throw new FormatException("the name or the key type of a collection is too long");
        var what = $"an item of collection '{name}'";
        var items = given.Array("items").Select(item => ItemOf(new LineObject(item, what, "key", "keyBase64", "value", "valueBase64"), isProtobuf));
        return new TransferCollection { Name = name, KeyType = keyType, IsProtobuf = isProtobuf, Items = { items } };
    }

    static TransferItem ItemOf(LineObject given, bool isProtobuf)
    {
        given.RequireAtMostOne("key", "keyBase64");
        given.RequireAtMostOne("value", "valueBase64");
        var value = given.Base64("valueBase64") ?? (isProtobuf ? null : given.Json("value"));
        var item = new TransferItem { Value = value ?? throw given.Invalid(isProtobuf ? "valueBase64" : "value", "present") };
        if (given.Base64("keyBase64") is { } bytes) item.KeyBytes = bytes;
        else if (given.Text("key") is { } text) item.KeyText = text;
        return item.CalculateSize() <= Limits.MaxValueBytes ? item : throw given.Invalid("value", $"smaller than {Limits.MaxValueBytes} bytes");
    }
}
