namespace Market.Events;

public abstract record Decision(string By);

public sealed record Approved(string By) : Decision(By);
