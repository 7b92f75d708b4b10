"""The Django application configuration."""

from django.apps import AppConfig


class InterrexConfig(AppConfig):  # type: ignore[misc]
    name = "interrex.django"
    label = "interrex"
    verbose_name = "Interrex"
