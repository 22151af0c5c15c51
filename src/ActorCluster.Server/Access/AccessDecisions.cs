using System.Globalization;
using ActorCluster.Links.Access;
using ActorCluster.Membership;
using ActorCluster.Membership.Compatibility;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Google.Protobuf;

namespace ActorCluster.Access;

/// <summary>Applies access commands to the tokens and the audit log. The functions are pure: a state that was returned is never modified.</summary>
static class AccessDecisions
{
    public const int MaxTokens = 1000;
    public const int MaxAudit = 1000;
    public const int MaxLimits = 32;
    public const int MaxLimitLength = 256;
    public const int MaxTextLength = 500;

    /// <summary>The number of recent entries that are searched for a duplicate of an entry that several nodes report.</summary>
    const int LookBack = 100;

    static readonly TimeSpan LongestLife = TimeSpan.FromDays(3650);
    static readonly TimeSpan DuplicateWindow = TimeSpan.FromHours(1);

    /// <summary>Applies a command. The cluster's level matters only for the replay of an old log (see <see cref="ReplayRules"/>).</summary>
    public static (AccessState State, Failure? Failure) Apply(AccessState state, AccessCommand command, uint level = Capabilities.Current)
    {
        if (command.Noted is { } noted) return (Note(state, noted), null);
        var tokens = new SortedDictionary<string, Token>(StringComparer.Ordinal);
        foreach (var token in state.List?.Tokens ?? []) tokens.Add(token.Name, token);
        var auditEntry = (command.Origin ?? new AuditEntry()).Clone();
        Failure? failure;
        (auditEntry.What, failure) = command.CommandCase switch
        {
            AccessCommand.CommandOneofCase.Create =>
                ($"create token {TextOf(command.Create.Token, level)}", Create(tokens, command.Create, auditEntry, level)),
            AccessCommand.CommandOneofCase.Rotate => ($"rotate token {command.Rotate.Name}", Rotate(tokens, command.Rotate, auditEntry.AtMs)),
            AccessCommand.CommandOneofCase.Revoke =>
                ($"revoke token {command.Revoke.Name}", tokens.Remove(command.Revoke.Name) ? null : NoToken(command.Revoke.Name)),
            _ => ("a command that this version does not know", Wrong("the command is none that this version knows")),
        };
        auditEntry.Outcome = failure?.Message ?? "";
        var list = state.List;
        if (failure is null) list = new AccessList { Tokens = { tokens.Values } };
        return (New(list, state.Uses.Where(use => tokens.ContainsKey(use.Name)), [.. state.Audit, auditEntry]), failure);
    }

    static AccessState Note(AccessState state, Noted noted)
    {
        var uses = new SortedDictionary<string, TokenUse>(StringComparer.Ordinal);
        foreach (var use in state.Uses.Concat(noted.Uses))
        {
            var isLater = !uses.TryGetValue(use.Name, out var known) || known.AtMs < use.AtMs;
            if (isLater && state.List?.Tokens.Any(token => token.Name == use.Name) == true) uses[use.Name] = use;
        }

        var audit = state.Audit.ToList();
        foreach (var auditEntry in noted.Audit)
            if (!auditEntry.Once || !audit.TakeLast(LookBack).Any(known => IsSame(known, auditEntry))) audit.Add(auditEntry);
        return New(state.List, uses.Values, audit);
    }

    public static bool IsSame(AuditEntry known, AuditEntry auditEntry) =>
        known.What == auditEntry.What && known.By == auditEntry.By && known.Outcome == auditEntry.Outcome
            && known.AtMs + (ulong)DuplicateWindow.TotalMilliseconds > auditEntry.AtMs;

    static AccessState New(AccessList? list, IEnumerable<TokenUse> uses, List<AuditEntry> audit)
    {
        var state = new AccessState { List = list, Uses = { uses } };
        foreach (var auditEntry in audit.TakeLast(MaxAudit)) state.Audit.Add(Truncate(auditEntry));
        return state;
    }

    static AuditEntry Truncate(AuditEntry auditEntry)
    {
        if (auditEntry.What.Length <= MaxTextLength && auditEntry.Outcome.Length <= MaxTextLength) return auditEntry;
        auditEntry = auditEntry.Clone();
        auditEntry.What = auditEntry.What[..Math.Min(MaxTextLength, auditEntry.What.Length)];
        auditEntry.Outcome = auditEntry.Outcome[..Math.Min(MaxTextLength, auditEntry.Outcome.Length)];
        return auditEntry;
    }

    static Failure? Create(SortedDictionary<string, Token> tokens, CreateToken create, AuditEntry origin, uint level)
    {
        var asked = create.Token ?? new Token();
        if ((Check(asked, level) ?? CheckHash(tokens, asked.Hash) ?? CheckLife(create.LivesMs)) is { } wrong) return wrong;
        if (tokens.ContainsKey(asked.Name))
            return Failures.NotExecuted(ErrorCode.Conflict, $"there is a token '{asked.Name}' already: rotate it, or revoke it first");
        if (tokens.Count >= MaxTokens)
            return Wrong(string.Create(CultureInfo.InvariantCulture, $"there are {MaxTokens} tokens, and no more can be: revoke some"));
        tokens.Add(asked.Name, new Token
        {
            Name = asked.Name,
            Hash = asked.Hash,
            Role = asked.Role,
            Limits = asked.Limits,
            CreatedMs = origin.AtMs,
            CreatedBy = origin.By,
            ExpiresMs = create.LivesMs == 0 ? 0 : origin.AtMs + create.LivesMs,
            Requests = asked.Requests,
            PerMs = asked.PerMs,
        });
        return null;
    }

    static Failure? Rotate(SortedDictionary<string, Token> tokens, RotateToken rotate, ulong nowMs)
    {
        if (!tokens.TryGetValue(rotate.Name, out var token)) return NoToken(rotate.Name);
        if ((CheckHash(tokens, rotate.Hash) ?? CheckLife(rotate.LivesMs) ?? CheckLife(rotate.KeepOldMs)) is { } wrong) return wrong;
        var renewed = token.Clone();
        renewed.Hash = rotate.Hash;
        renewed.OldHash = rotate.KeepOldMs == 0 ? ByteString.Empty : token.Hash;
        renewed.OldUntilMs = rotate.KeepOldMs == 0 ? 0 : nowMs + rotate.KeepOldMs;
        if (rotate.LivesMs != 0) renewed.ExpiresMs = nowMs + rotate.LivesMs;
        tokens[rotate.Name] = renewed;
        return null;
    }

    static Failure? Check(Token token, uint level)
    {
        if (!ActorClusterOptionsValidator.IsName(token.Name))
            return Wrong(string.Create(
                CultureInfo.InvariantCulture,
                $"name is \"{Printable.Of(token.Name)}\": give 1 to {ActorClusterOptionsValidator.MaxNameLength} of A-Z a-z 0-9 . _ -"));
        if (!IsKnown(token.Role, level))
            return Wrong($"role is none of reader, writer{(ReplayRules.KnowsApplicationRole(level) ? ", application" : "")} and operator");
        if (token.Role == AccessRole.Application && (token.Requests > 0 || token.Limits is { Keys.Count: > 0 } or { Tables.Count: > 0 }))
            return Wrong("an application can be limited only to the kinds that it hosts, and not by keys, tables or a rate");
        var limits = token.Limits is null ? [] : token.Limits.Keys.Concat(token.Limits.Tables).Concat(token.Limits.Kinds).ToList();
        if (limits.Count > 0 && token.Role == AccessRole.Operator)
            return Wrong("keys, tables and kinds limit readers and writers: an operator may do everything");
        if (limits.Count > MaxLimits || limits.Any(limit => limit.Length is 0 or > MaxLimitLength))
            return Wrong(string.Create(
                CultureInfo.InvariantCulture,
                $"keys, tables and kinds are at most {MaxLimits} texts of 1 to {MaxLimitLength} characters"));
        return token.Requests > RateText.MaxRequests || (token.Requests > 0 && token.PerMs is < 1000 or > 3_600_000)
            ? Wrong($"rate is none: give {RateText.Shape}")
            : null;
    }

    static Failure? CheckHash(SortedDictionary<string, Token> tokens, ByteString hash) =>
        hash.Length != Credential.HashBytes
            ? Wrong(string.Create(CultureInfo.InvariantCulture, $"hash is no SHA-256, which has {Credential.HashBytes} bytes"))
        : tokens.Values.Any(token => token.Hash.Equals(hash) || token.OldHash.Equals(hash))
            ? Failures.NotExecuted(ErrorCode.Conflict, "another token has this hash")
        : null;

    static Failure? CheckLife(ulong ms) =>
        ms <= (ulong)LongestLife.TotalMilliseconds
            ? null
            : Wrong(string.Create(CultureInfo.InvariantCulture, $"a time is longer than {LongestLife.TotalDays:0} days"));

    static bool IsKnown(AccessRole role, uint level) => role is AccessRole.Reader or AccessRole.Writer or AccessRole.Operator
        || (role == AccessRole.Application && ReplayRules.KnowsApplicationRole(level));

    static string TextOf(Token? token, uint level)
    {
        if (token is null) return "";
        var limits = token.Limits is { } some && some.CalculateSize() > 0 ? $", {Caller.TextOf(some)}" : "";
        var role = token.Role.ToString(token.Role == AccessRole.Nobody || IsKnown(token.Role, level) ? "G" : "D");
        return $"{Printable.Of(token.Name)} ({role}{limits})";
    }

    static Failure NoToken(string name) => Failures.NotExecuted(ErrorCode.NotFound, $"there is no token '{Printable.Of(name)}'");

    static Failure Wrong(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
