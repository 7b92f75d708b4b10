"""What the option ``credentials`` returns. Pickles name this module, so it stays here."""

from typing import NamedTuple


class Credentials(NamedTuple):
    """Credentials for the backend.

    Attributes
    ----------
    username : str or None
        None: the URL's.
    password : str
    expires_in : float
        Seconds for which they are valid; they are refreshed after three quarters of that. 0: at the
        next connect.
    """

    username: str | None
    password: str
    expires_in: float = 0.0

    def __repr__(self) -> str:
        return (
            f"Credentials(username={self.username!r}, password=***, expires_in={self.expires_in})"
        )
